// The API's types. `npm run types` generates them from the committed OpenAPI document.
export type * from '../../../../artifacts/console/api'
