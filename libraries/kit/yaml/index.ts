export { readDocuments } from './read-documents.ts';
export { keyTypo, scalarTypo } from './typos.ts';
export { YamlError } from './yaml-error.ts';
