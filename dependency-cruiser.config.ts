import type { IConfiguration } from 'dependency-cruiser';
import { rules } from './test-harness/imports/rules.ts';

const configuration: IConfiguration = {
  forbidden: [...rules],
  options: {
    tsConfig: { fileName: 'tsconfig.json' },
    // Count type-only imports as dependencies.
    tsPreCompilationDeps: true,
    doNotFollow: { path: 'node_modules' },
    // These folders have their own dependencies, which are installed on demand.
    exclude: { path: '^(bench/[^/]+/peers|hack/local/dashboards/page)/' },
    enhancedResolveOptions: { exportsFields: ['exports'], conditionNames: ['import', 'node', 'default'] },
  },
};

export default configuration;
