export { type ReadOptions, readDocuments } from './read-documents.ts';
export { keyTypo, pastedTextTypo } from './typos.ts';
export { YamlError } from './yaml-error.ts';
