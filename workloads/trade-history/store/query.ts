/** Runs a statement, in which the qualifier `history.` stands for the configured schema. */
export type Query = <Row = never>(statement: string, ...values: readonly unknown[]) => Promise<Row[]>;
