export * from './backup-lease.ts';
export * from './book-annotations.ts';
export {
  type Annotated,
  type AnnotationPatch,
  type Annotations,
  type Codec,
  isPatchApplied,
  patchAnnotations,
  type ValuesOf,
} from './codec.ts';
export { isCount, isIdentifier, parseJson, propertiesOf, recoveryResultIn } from './json.ts';
export * from './leader-lease.ts';
export * from './member-lease.ts';
export * from './operator-records.ts';
export * from './timeline.ts';
