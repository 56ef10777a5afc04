import type { SimulatedClass } from '../../../testing/cluster/volumes.ts';

/** The class that the in-memory API server gives to a claim that names none. */
export const DEFAULT_CLASS = 'standard';

/** The StorageClasses of both sites, by name. */
export const storageClasses: Readonly<Record<string, Omit<SimulatedClass, 'apiVersion' | 'kind' | 'metadata'>>> = {
  fixed: {},
  rounding: { allowVolumeExpansion: true, parameters: { roundUpTo: '1Gi', minimumSize: '10Gi', quota: '1Ti' } },
  offline: { allowVolumeExpansion: true, parameters: { needsRestart: 'true', quota: '1Ti' } },
  [DEFAULT_CLASS]: { allowVolumeExpansion: true, parameters: { quota: '1Ti' } },
};
