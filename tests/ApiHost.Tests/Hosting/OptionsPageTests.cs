using System.Text.RegularExpressions;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.WorkerAgent.Hosting;

namespace Cavra.Actors.ApiHost.Tests.Hosting;

/// <summary>docs/reference/options.md is made from the settings that the code reads.</summary>
public sealed partial class OptionsPageTests
{
    [Fact]
    public void OptionsPage_SaysWhatTheCodeReads()
    {
        var page = new StringBuilder("""
            # Options

            Made from the code (`CAVRA_WRITE_DOCS=1 ./cavra test OptionsPage`). Every option is an environment variable or a key of the JSON file in `--config FILE`,
            where `CAVRA_APPROVALS__SLA__PROD` is `{"Approvals": {"Sla": {"Prod": "10m"}}}`. The environment wins. Durations: `90s`, `10m`, `1h30m`.

            | option | default | allowed | meaning |
            |---|---|---|---|

            """);
        foreach (var setting in HostSettings.All.Concat(SettingTable.All))
            page.Append(
                $"| `{setting.Variable}` | {(setting.Default.Length > 0 ? $"`{setting.Default}`" : "")} | {Short(setting.Bounds)} | {setting.Meaning} |\n"
            );
        page.Append(
            """

            In the file only: `FeatureFlags` (first values by name), `Directory:Subjects` (a list of `{name, tenant, roles, active}` for quorums),
            `Connectors` ([notifications](../guides/notifications.md)). Traces: `OTEL_EXPORTER_OTLP_ENDPOINT` and the other standard variables.

            The `Serilog` section adds log sinks and sets levels per category, in the file or as `CAVRA_SERILOG__...` variables ([logging](../guides/logging.md)).
            It also applies to workers, and SIGHUP reloads it.

            The client takes an API's address from `CAVRA_API` and a token from `CAVRA_TOKEN`, else both from the installation that `cavra up` runs in this folder.

            ## The worker's own

            Arguments win over variables. Default paths are in the data directory.

            | option | argument | default | allowed | meaning |
            |---|---|---|---|---|

            """);
        foreach (var option in WorkerOptionTable.All)
            page.Append(
                $"| `{option.Variable}` | {(option.Argument.Length > 0 ? $"`{option.Argument}`" : "")} | {(option.Default.Length > 0 ? $"`{option.Default}`" : "")} | {Short(option.Bounds)} | {option.Meaning} |\n"
            );
        page.Append("""

            ## A connector's fields

            Each connector of the section `Connectors` ([notifications](../guides/notifications.md)) has some of these. A field that ends in `_env` names an environment
            variable; the same with `_file` names a file of one line.

            | field | types | meaning |
            |---|---|---|

            """);
        foreach (var field in ConnectorFields.All) page.Append($"| `{field.Name}` | {(field.Types.Length > 0 ? field.Types : "all")} | {field.Meaning} |\n");
        GeneratedDocument.Difference("docs/reference/options.md", page.ToString().ReplaceLineEndings("\n")).ShouldBeNull();
    }

    [Fact]
    public void Options_AreNamedOnce() => Variables.ShouldBeUnique();

    [Fact]
    public void WhatTheCodeReads_IsOnThePage()
    {
        // The bench's own switch is refused elsewhere than in a development installation, and no option.
        var read = Directory
            .EnumerateFiles(Path.Combine(GeneratedDocument.Root, "src"), "*.cs", SearchOption.AllDirectories)
            .SelectMany(file =>
                Key()
                    .Matches(File.ReadAllText(file))
                    .Select(m => "CAVRA_" + m.Groups["key"].Value.ToUpperInvariant().Replace(":", "__", StringComparison.Ordinal))
            )
            .Distinct(StringComparer.Ordinal)
            .Except(["CAVRA_BENCH_NOOP_EXECUTOR"], StringComparer.Ordinal)
            .ToList();
        read.Count.ShouldBeGreaterThan(20);
        read.Except(Variables, StringComparer.Ordinal).ShouldBeEmpty();
    }

    // "a duration from 1s to 30d" is "1s to 30d" in a table; that a file has a path needs no words.
    private static string Short(string bounds) => bounds is "a path" or "text" or "true or false" ? "" : Article().Replace(bounds, "");

    private static IEnumerable<string> Variables =>
        HostSettings.All.Concat(SettingTable.All).Select(s => s.Variable).Concat(WorkerOptionTable.All.Select(o => o.Variable));

    [GeneratedRegex("""(?:configuration|settings)\["(?<key>[A-Za-z_:]+)"\]""", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex Key();

    [GeneratedRegex("^(a (duration|number) from |an? )", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex Article();
}
