using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Runbooks.Targets;

namespace Cavra.Actors.Cli.Targets;

/// <summary>Formats what every kind of target shows.</summary>
internal static class TargetFormatter
{
    internal static string FormatLabels(IReadOnlyDictionary<string, string> labels) =>
        string.Join(", ", labels.Select(label => $"{label.Key}={label.Value}"));

    internal static string FormatUpdate(DateTimeOffset? time, string user, long version) =>
        $"{time.ToLocalTimeText()} by {user}, version {version.ToText()}";

    /// <summary>Returns the label and text of each field that is set and that the kind's own summary does not cover.</summary>
    internal static IEnumerable<(string Label, string Text)> ListDetails<T>(IEnumerable<TargetField<T>> fields, ApiModel target)
    {
        var values = TargetApiConverter.ReadValues(fields.Where(f => !f.IsInSummary), ApiValue.From(target));
        return fields.Where(f => values.ContainsKey(f.Name))
            .Select(f => (f.Label, values[f.Name] is true ? "yes" : TargetValues.Format(values[f.Name])));
    }
}
