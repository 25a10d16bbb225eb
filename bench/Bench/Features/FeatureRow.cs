using System.IO.Enumeration;
using Cavra.Actors.Bench.Features.Clients;
using Cavra.Actors.Bench.Features.Lab;
using Cavra.Actors.Bench.Features.Table;

namespace Cavra.Actors.Bench.Features;

/// <summary>A feature through one interface at one size. A row that measures memory covers both sizes.</summary>
internal sealed record FeatureRow(Feature Feature, FeatureInterface Interface, int SizeIndex)
{
    private static readonly Feature[] Features =
        [.. HostFeatures.All, .. SqlFeatures.All, .. CloudFeatures.All, .. KubernetesFeatures.All, .. PlanningFeatures.All, .. RecordFeatures.All];

    /// <summary>All rows in the order in which they run. Those with a long history are last, because it stays and only grows.</summary>
    internal static IEnumerable<FeatureRow> All => Features
        .SelectMany(feature => feature.Interfaces.SelectMany(item => ListSizes(feature, item)))
        .OrderBy(row => row.Feature.Target == LabTarget.History ? 1 + row.SizeIndex : 0);

    /// <summary>A name such as <c>postgres-query/wrap/small</c>.</summary>
    internal string Name => Feature.MeasuresMemory
        ? $"{Feature.Name}/{Interface.Name}"
        : $"{Feature.Name}/{Interface.Name}/{(SizeIndex == 0 ? "small" : "large")}";

    internal double? MaxRatio => (SizeIndex == 0 ? Interface.MaxSmallRatio : null) ?? Feature.MaxRatios[SizeIndex];

    /// <summary>Whether a pattern with wildcards matches the name, or its first parts.</summary>
    internal bool Matches(string pattern) =>
        FileSystemName.MatchesSimpleExpression(pattern, Name) || FileSystemName.MatchesSimpleExpression(pattern + "/*", Name);

    private static IEnumerable<FeatureRow> ListSizes(Feature feature, FeatureInterface item)
    {
        var count = feature.MeasuresMemory || item.IsSmallOnly ? 1 : feature.Sizes.Length;
        return Enumerable.Range(0, count).Select(index => new FeatureRow(feature, item, index));
    }
}
