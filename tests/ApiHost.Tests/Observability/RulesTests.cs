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
public sealed partial class RulesTests(ApiFixture fixture)
{
    private static readonly string Alerts = File.ReadAllText(Path.Combine(Query.Rules, "alerts.rules.yaml"));

    [Fact]
    public async Task EveryAlert_HasATest_AndAllPass()
    {
        var tests = await File.ReadAllTextAsync(Path.Combine(Query.Rules, "alerts.test.yaml"));
        AlertName()
            .Matches(Alerts)
            .Select(m => m.Groups["name"].Value)
            .ShouldAllBe(name => tests.Contains($"alertname: {name}\n        exp_alerts:\n          - exp_labels", StringComparison.Ordinal));
        (await Prometheus.Promtool(Query.Rules, null, "check", "config", "prometheus.yaml")).ShouldBeEmpty();
        (await Prometheus.Promtool(Query.Rules, null, "test", "rules", "alerts.test.yaml")).ShouldBeEmpty();
    }

    [Fact]
    public void EveryAlert_LinksToAHeadingThatExists()
    {
        var links = RunbookLink().Matches(Alerts).Select(m => (File: m.Groups["file"].Value, Heading: m.Groups["heading"].Value)).ToList();
        links.Count.ShouldBe(AlertName().Count(Alerts));
        foreach (var (file, heading) in links)
        {
            var headings = File.ReadLines(Path.Combine(GeneratedDocument.Root, file))
                .Where(l => l.StartsWith('#'))
                .Select(l => l.TrimStart('#').Trim().ToLowerInvariant().Replace(' ', '-'));
            headings.ShouldContain(heading, $"{file}#{heading}");
        }
    }

    [Fact]
    public async Task RulesAndDashboards_NameMetricsThatTheHostHas()
    {
        var known = TypeLine()
            .Matches((await fixture.Host.Client(null).Get("/metrics")).Text)
            .Select(m => m.Groups["name"].Value)
            .Append("up")
            .ToHashSet(StringComparer.Ordinal);
        var recorded = await File.ReadAllTextAsync(Path.Combine(Query.Rules, "recording.rules.yaml"));
        var questions = Query.All().Select(q => q.Text).ToList();
        questions.Count.ShouldBeGreaterThan(80);
        foreach (var question in questions)
        {
            // Strip labels, ranges and groupings, which contain no metric names.
            var bare = Aside().Replace(question, " ");
            foreach (var name in Metric().Matches(bare).Select(m => m.Value))
            {
                var found = name.Contains(':', StringComparison.Ordinal)
                    ? recorded.Contains($"record: {name}\n", StringComparison.Ordinal)
                    : known.Contains(name) || known.Contains(PartOfHistogram().Replace(name, ""));
                found.ShouldBeTrue($"{name} in: {question}");
            }
        }
    }

    [GeneratedRegex("_(bucket|sum|count)$", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex PartOfHistogram();

    [GeneratedRegex(@"- alert: (?<name>\w+)", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex AlertName();

    [GeneratedRegex(@"runbook_url: (?<file>[\w/.-]+)#(?<heading>[\w-]+)", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex RunbookLink();

    [GeneratedRegex(@"^# TYPE (?<name>\w+)", RegexOptions.Multiline | RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex TypeLine();

    [GeneratedRegex(@"\{[^}]*\}|\[[^]]*\]|\b(?:by|on|group_left)\s*\([^)]*\)", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex Aside();

    // Every Cavra metric name contains an underscore or a colon. Few PromQL functions do, so the one in use is excluded by name.
    [GeneratedRegex(@"\b(?!histogram_quantile\b)[a-z]\w*[_:][\w:]*", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex Metric();
}
