using System.Text.RegularExpressions;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.ApiHost.Tests.Observability;

/// <summary>
/// Tests deploy/observability. Every alert needs a test in which it fires and a link to troubleshooting steps. Rules and dashboards must
/// use only metrics that the server exposes.
/// </summary>
[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed partial class PrometheusRulesTests(ApiFixture fixture)
{
    private static readonly string AlertRulesYaml = File.ReadAllText(Path.Combine(PromQlQuery.RulesFolder, "alerts.rules.yaml"));

    [Fact]
    public async Task AlertRules_EveryAlert_HasPassingPromtoolTest()
    {
        var tests = await File.ReadAllTextAsync(Path.Combine(PromQlQuery.RulesFolder, "alerts.test.yaml"));
        AlertNameRegex()
            .Matches(AlertRulesYaml)
            .Select(m => m.Groups["name"].Value)
            .ShouldAllBe(name => tests.Contains($"alertname: {name}\n        exp_alerts:\n          - exp_labels", StringComparison.Ordinal));
        (await PromtoolRunner.RunAndGetErrorsAsync(PromQlQuery.RulesFolder, null, "check", "config", "prometheus.yaml")).ShouldBeEmpty();
        (await PromtoolRunner.RunAndGetErrorsAsync(PromQlQuery.RulesFolder, null, "test", "rules", "alerts.test.yaml")).ShouldBeEmpty();
    }

    [Fact]
    public void AlertRules_EveryAlert_LinksToExistingHeading()
    {
        var links = RunbookLinkRegex().Matches(AlertRulesYaml).Select(m => (File: m.Groups["file"].Value, Heading: m.Groups["heading"].Value)).ToList();
        links.Count.ShouldBe(AlertNameRegex().Count(AlertRulesYaml));
        foreach (var (file, heading) in links)
        {
            var headings = File.ReadLines(Path.Combine(GeneratedDocument.Root, file))
                .Where(l => l.StartsWith('#'))
                .Select(l => l.TrimStart('#').Trim().ToLowerInvariant().Replace(' ', '-'));
            headings.ShouldContain(heading, $"{file}#{heading}");
        }
    }

    [Fact]
    public async Task RulesAndDashboards_MetricNames_AreExposedByServer()
    {
        var known = TypeLineRegex()
            .Matches((await fixture.Host.CreateClient(null).GetAsync("/metrics")).Text)
            .Select(m => m.Groups["name"].Value)
            .Append("up")
            .ToHashSet(StringComparer.Ordinal);
        var recorded = await File.ReadAllTextAsync(Path.Combine(PromQlQuery.RulesFolder, "recording.rules.yaml"));
        var queries = PromQlQuery.LoadAll().Select(q => q.Text).ToList();
        queries.Count.ShouldBeGreaterThan(80);
        foreach (var query in queries)
        {
            // Strip labels, ranges and groupings, which contain no metric names.
            var bare = LabelRangeOrGroupingRegex().Replace(query, " ");
            foreach (var name in MetricNameRegex().Matches(bare).Select(m => m.Value))
            {
                var found = name.Contains(':', StringComparison.Ordinal)
                    ? recorded.Contains($"record: {name}\n", StringComparison.Ordinal)
                    : known.Contains(name) || known.Contains(HistogramSuffixRegex().Replace(name, ""));
                found.ShouldBeTrue($"{name} in: {query}");
            }
        }
    }

    [GeneratedRegex("_(bucket|sum|count)$", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex HistogramSuffixRegex();

    [GeneratedRegex(@"- alert: (?<name>\w+)", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex AlertNameRegex();

    [GeneratedRegex(@"runbook_url: '\{\{ \$externalLabels\.cavra_url \}\}/(?<file>[\w/.-]+)#(?<heading>[\w-]+)", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex RunbookLinkRegex();

    [GeneratedRegex(@"^# TYPE (?<name>\w+)", RegexOptions.Multiline | RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex TypeLineRegex();

    [GeneratedRegex(@"\{[^}]*\}|\[[^]]*\]|\b(?:by|on|group_left)\s*\([^)]*\)", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex LabelRangeOrGroupingRegex();

    // Every Cavra metric name contains an underscore or a colon. Few PromQL functions do, so the one in use is excluded by name.
    [GeneratedRegex(@"\b(?!histogram_quantile\b)[a-z]\w*[_:][\w:]*", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex MetricNameRegex();
}
