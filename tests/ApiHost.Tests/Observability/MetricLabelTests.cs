using System.Text.RegularExpressions;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.ApiHost.Tests.Observability;

/// <summary>
/// Tests the labels used in rules and dashboards. A label or value that no series has makes a panel always empty and an alert never fire.
/// </summary>
[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed partial class MetricLabelTests(ApiFixture fixture)
{
    // Labels added by Prometheus, by the recording rules and by histograms.
    private static readonly string[] ExternalLabels = ["job", "instance", "slo", "le"];

    [Fact]
    public async Task RulesAndDashboards_LabelsAndValues_ExistInMetrics()
    {
        var metrics = ReadDocumentedMetrics();
        // Orleans uses different labels for series of the same metric, and the documentation does not list them.
        var documented = metrics.Keys.ToHashSet(StringComparer.Ordinal);
        foreach (var series in SeriesRegex().Matches((await fixture.Host.CreateClient(null).GetAsync("/metrics")).Text).Cast<Match>())
        {
            var labels = LabelMatcherRegex().Matches(series.Groups["labels"].Value).ToList();
            var name = HistogramSuffixRegex().Replace(series.Groups["name"].Value, "");
            if (!metrics.TryGetValue(name, out var known)) metrics[name] = known = ([], []);
            if (documented.Contains(name))
                labels
                    .Select(l => l.Groups["label"].Value)
                    .Except(ExternalLabels)
                    .ShouldBeSubsetOf(known.Labels, $"docs/reference/observability.md on {name}");
            foreach (var label in labels)
            {
                known.Labels.Add(label.Groups["label"].Value);
                known.Values.Add(label.Groups["value"].Value);
            }
        }

        foreach (var query in PromQlQuery.LoadAll())
        {
            foreach (var selector in SeriesRegex().Matches(query.Text).Cast<Match>())
            {
                var name = HistogramSuffixRegex().Replace(selector.Groups["name"].Value, "");
                if (name == "up") continue;
                foreach (var matcher in LabelMatcherRegex().Matches(selector.Groups["labels"].Value).Where(m => m.Groups["label"].Value != "job"))
                {
                    metrics[name].Labels.ShouldContain(matcher.Groups["label"].Value, query.Text);
                    matcher.Groups["value"].Value.Split('|').ShouldBeSubsetOf(metrics[name].Values, query.Text);
                }
            }

            var grouped = GroupByRegex().Matches(query.Text).SelectMany(m => WordRegex().Matches(m.Groups["labels"].Value)).Select(m => m.Value).ToList();
            var availableLabels = WordRegex()
                .Matches(query.Text)
                .Select(m => HistogramSuffixRegex().Replace(m.Value, ""))
                .Where(metrics.ContainsKey)
                .SelectMany(name => metrics[name].Labels)
                .ToList();
            grouped.Except(ExternalLabels).ShouldBeSubsetOf(availableLabels, query.Text);
            if (grouped.Count > 0) LegendLabelRegex().Matches(query.Legend).Select(m => m.Groups["label"].Value).ShouldBeSubsetOf(grouped, query.Text);
        }
    }

    [Fact]
    public async Task Metrics_FreshServer_ExposeEveryDocumentedMetricWithZeroFailures()
    {
        await using var host = await TestApiServer.StartAsync();
        var text = (await host.CreateClient(null).GetAsync("/metrics")).Text;
        ReadDocumentedMetrics().Keys.ShouldAllBe(name => text.Contains($"# TYPE {name} ", StringComparison.Ordinal));
        text.ShouldContain("\nsessions_ended_total{environment=\"prod\",reason=\"worker_lost\"} 0\n");
        text.ShouldContain("\nsession_assignment_duration_seconds_bucket{environment=\"prod\",le=\"5\"} 0\n");
        text.ShouldContain("\njournal_append_duration_seconds_count{outcome=\"unavailable\"} 0\n");
    }

    /// <summary>
    /// Parses the metrics table in docs/reference/observability.md, where labels are in backticks and their values are plain words beside
    /// them.
    /// </summary>
    private static Dictionary<string, (HashSet<string> Labels, HashSet<string> Values)> ReadDocumentedMetrics()
    {
        var metrics = new Dictionary<string, (HashSet<string> Labels, HashSet<string> Values)>(StringComparer.Ordinal);
        var rows = File.ReadLines(Path.Combine(GeneratedDocument.Root, "docs/reference/observability.md"))
            .SkipWhile(l => l != "## Metrics")
            .TakeWhile(l => l != "## Logs")
            .Where(l => l.StartsWith("| `", StringComparison.Ordinal));
        foreach (var cells in rows.Select(row => row.Split('|')))
        {
            foreach (var name in BacktickedNameRegex().Matches(cells[1]).Select(m => m.Groups["name"].Value))
                metrics[name] = (
                    [.. BacktickedNameRegex().Matches(cells[2]).Select(m => m.Groups["name"].Value)],
                    [.. WordRegex().Matches(cells[2]).Select(m => m.Value)]
                );
        }

        metrics.Count.ShouldBeGreaterThan(30);
        return metrics;
    }

    [GeneratedRegex(@"\b(?<name>[a-z]\w+)\{(?<labels>[^}]*)\}", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex SeriesRegex();

    [GeneratedRegex("(?<label>\\w+)(=~|!~|!=|=)\"(?<value>[^\"]*)\"", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex LabelMatcherRegex();

    [GeneratedRegex(@"\bby \((?<labels>[^)]*)\)", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex GroupByRegex();

    [GeneratedRegex(@"\{\{(?<label>\w+)\}\}", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex LegendLabelRegex();

    [GeneratedRegex("`(?<name>[^`]+)`", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex BacktickedNameRegex();

    [GeneratedRegex("_(bucket|sum|count)$", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex HistogramSuffixRegex();

    [GeneratedRegex(@"\w+", RegexOptions.None, 10_000)]
    private static partial Regex WordRegex();
}
