import type { IConfiguration } from 'dependency-cruiser';
import { rules } from './test-harness/imports/rules.ts';

const configuration: IConfiguration = {
  forbidden: [...rules],
  options: {
    tsConfig: { fileName: 'tsconfig.json' },
    // Count type-only imports as dependencies.
    tsPreCompilationDeps: true,
    doNotFollow: { path: 'node_modules' },
    // This folder has its own dependencies, which are installed on demand.
    exclude: { path: '^hack/local/dashboards/page/' },
    enhancedResolveOptions: { exportsFields: ['exports'], conditionNames: ['import', 'node', 'default'] },
  },
};

export default configuration;
