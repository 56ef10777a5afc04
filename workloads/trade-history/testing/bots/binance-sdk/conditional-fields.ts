/** The fields of the SDK's models that a message may lack, as patterns for `Model.field`. */
const CONDITIONAL: readonly RegExp[] = [
  // Binance sends these only for a stop order, or an order that has expired or was prevented from trading.
  /Order.*\.(stopPrice|expiryReason|preventedMatchId|preventedQuantity)$/,
  /^ExecutionReport\.(W|eR|v|A|B|u|U|Cs|pl|pL|pY)$/,
  // The book has no pegged, trailing or routed orders, and no strategy tags.
  /\.(peg(Offset\w+|PriceType|gedPrice)|trailing\w+|strategy\w+|usedSor|workingFloor|sors)$/,
  /^ExecutionReport\.(gP|gOT|gOV|gp|d|D|j|J|a|b|k|uS)$/,
  // These models merge the responses for an order and for an order list.
  /^(OrderCancel|OpenOrdersCancelAll)ResponseResult(Inner)?\.(contingencyType|list\w+|orderReports|orders|transactionTime)$/,
  /^OrderAmendKeepPriorityResponse(Result)?\.listStatus$/,
  // Only SBE has exponents.
  /Filter\.(price|qty)Exponent$/,
];

export function mayBeAbsent(field: string): boolean {
  return CONDITIONAL.some((pattern) => pattern.test(field));
}
