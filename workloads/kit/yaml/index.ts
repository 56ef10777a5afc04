export { missingValueTypo } from './typos.ts';
