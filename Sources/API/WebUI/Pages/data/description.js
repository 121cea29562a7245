// @ts-check
// The description of an API: the server's own, or that of an application, whose file api.yml may be of any version of
// OpenAPI.

import { segment } from '../server.js';
import { get } from './api.js';

/** Part of an OpenAPI document. @typedef {Record<string, any>} Part */

const methods = ['get', 'put', 'post', 'delete'];

/** Follows a reference within the document. @param {Part} document @param {Part} [item] @returns {Part} */
export function resolve(document, item = {}) {
  if (!item?.$ref) return item;
  return item.$ref.replace(/^#\//, '').split('/').reduce(
    (/** @type {Part} */ place, /** @type {string} */ step) => place?.[step],
    document,
  ) ?? {};
}

/** `{document, path}`: the description, and the path of its source. @param {string} application */
export async function description(application) {
  if (!application) return { document: await get('api-docs'), path: 'api-docs' };
  const root = `app/${segment(application)}`;
  return { document: likeOurs(await get(`${root}/api/json`) ?? {}, `/${root}/scripts`), path: `${root}/api/api.yml` };
}

/**
 * In the form of our own description: paths from the server's root, each operation with all of its parameters.
 * @param {Part} document
 * @param {string} root
 */
function likeOurs(document, root) {
  /** @type {Record<string, Part>} */
  const paths = {};
  for (const [path, item] of Object.entries(document.paths ?? {})) {
    paths[root + path] = {};
    for (const method of methods) {
      if (item?.[method]) paths[root + path][method] = operation(document, item, item[method]);
    }
  }
  return { ...document, paths };
}

/** @param {Part} document @param {Part} item @param {Part} described */
function operation(document, item, described) {
  const parameters = [...(item.parameters ?? []), ...(described.parameters ?? [])].map((parameter) =>
    resolve(document, parameter)
  );
  // Version 2 has the body among the parameters, and their types beside their names.
  const body = parameters.find((parameter) => parameter.in === 'body');
  const requestBody = body
    ? { content: { 'application/json': { schema: body.schema } } }
    : resolve(document, described.requestBody);
  return {
    ...described,
    requestBody,
    parameters: parameters.filter((parameter) => parameter !== body).map((parameter) => {
      const schema = resolve(document, parameter.schema ?? parameter);
      return { ...parameter, example: parameter.example ?? schema.example ?? schema.default ?? schema.enum?.[0] };
    }),
    responses: Object.fromEntries(
      Object.entries(described.responses ?? {}).map(([status, one]) => [status, resolve(document, one)]),
    ),
  };
}
