/** Validates a converted AppDeployment against the schema from which the CRD is generated, without a cluster. */
import { appDeploymentKind, MAX_NAME_LENGTH } from '@sluice/api';
import { schemaErrors } from '@sluice/kit/check-schema';
import { error, type Finding } from './findings.ts';

const schema = { properties: { spec: appDeploymentKind.spec } };

/** Checks types, bounds and the CEL rules that are a regular expression. The conversion satisfies the other rules. */
export function schemaFindings(name: string, spec: object): Finding[] {
  const nameProblems = appDeploymentKind.rules
    .filter(({ pattern }) => pattern !== undefined && !new RegExp(pattern).test(name))
    .map(({ message }) => message);
  if (name.length > MAX_NAME_LENGTH) nameProblems.push(`metadata.name must be at most ${MAX_NAME_LENGTH} characters`);
  // The copy receives the defaults, which do not belong in the manifest.
  const specErrors = schemaErrors({ spec: structuredClone(spec) }, schema);
  return [
    ...nameProblems.map((problem) =>
      error('InvalidName', `${problem}, but is ${name}. Pass --name to choose another.`),
    ),
    ...specErrors.map(({ message }) => error('InvalidValue', `${message}.`)),
  ];
}
