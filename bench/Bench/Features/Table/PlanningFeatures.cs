using Cavra.Actors.Bench.Features.Clients;
using Cavra.Actors.Bench.Features.Lab;

namespace Cavra.Actors.Bench.Features.Table;

/// <summary>Plans inputs without running them. Each large one is just within its limit.</summary>
internal static class PlanningFeatures
{
    private const double MaxMilliseconds = 2_000;

    internal static Feature[] All =>
    [
        .. ListSql(LabTarget.Postgres, "postgres"),
        .. ListSql(LabTarget.MariaDb, "mariadb"),
        // A command can have 32,768 characters.
        CreatePreview("plan-script", LabTarget.Host, "lines", 80, "hosts", "web-1", input =>
            input.CreateItems().Select(item => $"echo {item.Token} >>/tmp/file-{item.Id}")),
        // A runbook can have 256 KiB and 200 steps.
        new("plan-runbook", LabTarget.Host, "steps", 20, 200)
        {
            Generate = input => input.WriteLines("rb-large.yaml",
            [
                "title: Write notes", "hosts: web-1", "steps:",
                .. input.CreateItems().Select(item => $"  - command: echo {item.Token} {input.CreateText(200)} >/tmp/file-{item.Id}"),
            ]),
            Interfaces = [Via.Cli("cavra runbook validate rb-large.yaml; cavra run preview rb-large --verbose")],
            Reset = "as_admin cavra runbook apply rb-large.yaml",
            MaxMilliseconds = MaxMilliseconds,
        },
    ];

    // SQL can have 1 MiB and 1,000 statements.
    private static Feature[] ListSql(LabTarget target, string name) =>
    [
        CreatePreview($"plan-{name}-insert", target, "rows", 950, "database", name, input =>
            [$"INSERT INTO items VALUES {string.Join(",\n", input.CreateItems().Select(item => $"({item.Id}, '{item.Token}', '{item.Text}', 1)"))};"]),
        CreatePreview($"plan-{name}-updates", target, "statements", 100, "database", name, input =>
            input.CreateItems().Select(item => $"UPDATE items SET name = '{item.Token}', note = '{input.CreateText(155)}' WHERE id = {item.Id};")),
        CreatePreview($"plan-{name}-list", target, "values", 5_000, "database", name, input =>
            [$"UPDATE items SET total = 1 WHERE name IN ({string.Join(", ", input.CreateItems().Select(item => $"'{item.Token}'"))});"]),
    ];

    private static Feature CreatePreview(
        string name, LabTarget target, string unit, int smallSize, string field, string targetName, Func<SeededInput, IEnumerable<string>> create) =>
        new(name, target, unit, smallSize, smallSize * 10)
        {
            Generate = input => input.WriteCommand(create(input)),
            Interfaces = [Via.Api("/api/v1/commands/preview", workspace => Via.CreateCommand(workspace, field, targetName))],
            Check = "jq -e .startable out; jq '.steps[].command' out | has_tokens",
            MaxMilliseconds = MaxMilliseconds,
        };
}
