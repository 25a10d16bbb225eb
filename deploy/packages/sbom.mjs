// sbom.mjs PROGRAMS CONSOLE MANUAL RUNTIME DEPS...: merges three bills of materials. Of the programs' packages only those stay whose files a program loads, by its
// deps.json: the others serve the compiler, and a warning about one would be false.
import { readFileSync } from 'node:fs';

const read = (file) => JSON.parse(readFileSync(file, 'utf8'));
const [programs, pages, manual, runtime, ...deps] = process.argv.slice(2);
const bill = read(programs);

const loaded = new Set();
for (const target of deps.flatMap((file) => Object.values(read(file).targets))) {
  for (const [library, assets] of Object.entries(target)) {
    if (assets.runtime || assets.runtimeTargets || assets.native) loaded.add(`pkg:nuget/${library.replace('/', '@')}`.toLowerCase());
  }
}

const stays = (ref) => !ref.startsWith('pkg:nuget/') || loaded.has(ref.toLowerCase());
bill.components = bill.components.filter((component) => stays(component['bom-ref']));
bill.dependencies = bill.dependencies.filter(({ ref }) => stays(ref)).map((entry) => ({ ...entry, dependsOn: entry.dependsOn?.filter(stays) }));
if (bill.components.length === 0) throw new Error('no library of the programs was found');

const own = bill.dependencies.find(({ ref }) => ref === bill.metadata.component['bom-ref']);
for (const web of [pages, manual].map(read)) {
  const known = new Set(bill.components.map((component) => component['bom-ref']));
  own.dependsOn.push(web.metadata.component['bom-ref']);
  bill.components.push(web.metadata.component, ...web.components.filter((component) => !known.has(component['bom-ref'])));
  bill.dependencies.push(...web.dependencies.filter(({ ref }) => !known.has(ref)));
}
if (runtime) {
  const purl = `pkg:generic/dotnet-runtime@${runtime}`;
  own.dependsOn.push(purl);
  bill.components.push({ type: 'framework', 'bom-ref': purl, name: '.NET runtime', version: runtime, licenses: [{ license: { id: 'MIT' } }], purl });
  bill.dependencies.push({ ref: purl });
}

process.stdout.write(`${JSON.stringify(bill, null, 1)}\n`);
