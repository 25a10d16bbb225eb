using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Cavra.Actors.SystemTests.Approvals;

/// <summary>What an approval says about one step.</summary>
/// <param name="Reversal">The step's <c>effect.reversal</c>, from which its label follows.</param>
/// <param name="Preview">The diff, lists and warnings. Empty if the approval says that it has no preview.</param>
/// <param name="Tables">The previewed rows.</param>
/// <param name="FailureEffect">The request's sentences about failures.</param>
internal sealed partial record StepClaims(string Reversal, string Preview, List<JsonNode> Tables, string FailureEffect)
{
    internal bool CanBeUndone => Reversal is "exact" or "state";

    internal bool HasNoUndo => Reversal == "none";

    /// <summary>Whether the approval says that some effects outlast an undo, as those of a hook do.</summary>
    internal bool HasLastingEffects => Preview.Contains("are not undone", StringComparison.Ordinal);

    /// <summary>Whether the approval states no result. Even an estimate has to come true, unless someone else has interfered.</summary>
    internal bool IsUnknown(bool hasOtherWriter) =>
        Preview.Length == 0 || UnknownRegex().IsMatch(Preview) || (hasOtherWriter && Preview.Contains("stimate", StringComparison.Ordinal));

    /// <summary>A warning about a Kubernetes object is returned with the line above it, which names the object.</summary>
    internal IEnumerable<string> ListWarnings()
    {
        var lines = Preview.Split('\n');
        return from pair in lines.Prepend("").Zip(lines)
               where pair.Second.StartsWith("Warning", StringComparison.Ordinal)
               select pair.First.Contains(" in namespace ", StringComparison.Ordinal) ? $"{pair.First}: {pair.Second}" : pair.Second;
    }

    [GeneratedRegex(
        "(?<!commits and files are )not known|unknown|not previewed|not checked|not tried|no diff|may be incomplete|cannot see",
        RegexOptions.None,
        60_000)]
    private static partial Regex UnknownRegex();
}
