/** The dashboard model of @grafana/schema, which Grafana generates from its CUE schemas, as types for JSON literals. */
import type * as grafana from '@grafana/schema';
import type * as stat from '@grafana/schema/dist/esm/raw/composable/stat/panelcfg/x/StatPanelCfg_types.gen';
import type * as table from '@grafana/schema/dist/esm/raw/composable/table/panelcfg/x/TablePanelCfg_types.gen';
import type * as timeseries from '@grafana/schema/dist/esm/raw/composable/timeseries/panelcfg/x/TimeSeriesPanelCfg_types.gen';

/** Replaces string enums with their values. */
type Json<T> = T extends string ? `${T}` : T extends object ? { [K in keyof T]: Json<T[K]> } : T;

/** The general model leaves the options and the custom field options to the schema of each panel type. */
interface PanelOf<Type, Options, Custom> extends Omit<grafana.Panel, 'type' | 'options' | 'fieldConfig'> {
  type: Type;
  options: Options;
  fieldConfig: {
    defaults: Omit<grafana.FieldConfig, 'custom'> & { custom?: Custom };
    overrides: grafana.FieldConfigSource['overrides'];
  };
}

type Panel =
  | PanelOf<'stat', stat.Options, never>
  | PanelOf<'table', table.Options, grafana.TableFieldOptions>
  | PanelOf<'timeseries', timeseries.Options, timeseries.FieldConfig>;

type Row = Omit<grafana.RowPanel, 'panels'> & { panels: Panel[] };

/** The general model leaves these options to the Prometheus data source. */
interface Annotation extends Omit<grafana.AnnotationQuery, 'target'> {
  target: { refId: string; expr: string; interval: string };
  titleFormat: string;
  useValueForTime: boolean;
}

export type DashboardJson = Json<
  Omit<grafana.Dashboard, 'panels' | 'annotations'> & { panels: (Row | Panel)[]; annotations: { list: Annotation[] } }
>;
