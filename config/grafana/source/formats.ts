import {
  FieldColorModeId,
  type FieldConfig,
  MappingType,
  ThresholdsMode,
  type ValueMappingResult,
} from '@grafana/grafana-foundation-sdk/dashboard';
import type { Format } from './dashboard.ts';

const unknown: ValueMappingResult = { text: 'Unknown', color: 'orange' };

/** Returns the Grafana field options that show values in a format. */
export function fieldConfigOf(format: Format): FieldConfig {
  switch (format) {
    case 'count':
      return { unit: 'locale', decimals: 0 };
    case 'price':
      return { unit: 'none' };
    case 'percentunit':
      return { unit: format, max: 1 };
    case 'problems': {
      // The base step colors "No data", which must not look healthy.
      const steps = [
        { value: null, color: 'text' },
        { value: 0, color: 'green' },
        { value: 1, color: 'red' },
      ];
      return { color: { mode: FieldColorModeId.Thresholds }, thresholds: { mode: ThresholdsMode.Absolute, steps } };
    }
    case 'flag':
      return words({ '-1': unknown, 0: { text: 'No', color: 'red' }, 1: { text: 'Yes', color: 'green' } });
    case 'readiness':
      return words({
        '-1': unknown,
        0: { text: 'Not ready', color: 'red' },
        '0.5': { text: 'Degraded', color: 'orange' },
        1: { text: 'Ready', color: 'green' },
        2: { text: 'Stopped', color: 'text' },
      });
    default:
      return { unit: format };
  }
}

function words(options: Record<string, ValueMappingResult>): FieldConfig {
  return { decimals: 0, mappings: [{ type: MappingType.ValueToText, options }] };
}
