import { h } from 'preact';
import { PrimitiveList } from './list.js';
import { PrimitivePage } from './primitive.js';

/** @param {import('../../lib/types.js').ViewProps} props */
export function Data(props) {
  const { group, kind, name } = props.params;
  return kind && name ? h(PrimitivePage, { key: JSON.stringify([group, kind, name]), id: { group, kind, name }, params: props.params })
    : h(PrimitiveList, props);
}
