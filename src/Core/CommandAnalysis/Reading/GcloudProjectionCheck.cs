using System.Collections.Frozen;
using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis.Spelling;

namespace Cavra.Actors.CommandAnalysis.Reading;

/// <summary>
/// Checks that a gcloud list uses only fields that hold no scripts or keys. Filtering or sorting by a field reveals it too, one guess at a time.
/// </summary>
internal static class GcloudProjectionCheck
{
    // gcloud also accepts these in snake case, and by the names of the default table's columns.
    private static readonly FrozenSet<string> SummaryFields = WordSet.FromText("""
        name id zone region location locations status statusMessage description hostname selfLink labels resourceLabels tags
        creationTimestamp createTime lastStartTimestamp lastStopTimestamp machineType cpuPlatform scheduling preemptible deletionProtection
        networkInterfaces internalIp externalIp canIpForward disks serviceAccounts guestAccelerators shieldedInstanceConfig
        currentMasterVersion currentNodeVersion currentNodeCount masterVersion masterIp nodeVersion numNodes endpoint network subnetwork
        releaseChannel autopilot protocol portName timeoutSec backends healthChecks loadBalancingScheme
        """).ToFrozenSet(StringComparer.OrdinalIgnoreCase);

    public static bool UsesOnlySummaryFields(ParsedCommandArguments parsed) =>
        parsed.GetOptionValues("--format").All(format => !format.Dynamic && IsSummaryFormat(format.Text))
        && parsed.GetOptionValues("--filter").All(filter => !filter.Dynamic && IsSummaryFilter(filter.Text))
        && parsed.GetOptionValues("--sort-by").All(keys => !keys.Dynamic && keys.Text.Split(',').All(key => IsSummaryKey(key.TrimStart('~'))));

    private static bool IsSummaryFormat(string format) =>
        FormatRegex.Match(format) is { Success: true } match && match.Groups["columns"].Value.Split(',').All(IsSummaryColumn);

    private static bool IsSummaryColumn(string column) => IsSummaryKey(DecorationRegex.Replace(column, "").Trim());

    /// <summary>A word without a key is searched for in every field.</summary>
    private static bool IsSummaryFilter(string filter) =>
        TermRegex.Matches(filter).All(term => IsSummaryKey(term.Groups["key"].Value))
        && TermRegex.Replace(filter, " ").Split([' ', '(', ')'], StringSplitOptions.RemoveEmptyEntries).All(word => word is "AND" or "OR" or "NOT" or "-");

    private static bool IsSummaryKey(string key) =>
        key.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.' or '[' or ']')
        && SummaryFields.Contains(key.Split('.', '[')[0].Replace("_", "", StringComparison.Ordinal));

    private static BoundedRegex FormatRegex => field ??= new(
        """\A(value|get|table|csv|json|yaml|text|flattened|list)(\[((no-heading|box|all-box|(separator|delimiter|terminator)=("[^"\\]*"|'[^'\\]*')),?)*\])?\s*\((?<columns>.+)\)\z""",
        RegexOptions.ExplicitCapture | RegexOptions.Singleline);

    // Other transforms, such as format() and firstof(), can name further fields.
    private static BoundedRegex DecorationRegex => field ??= new(
        """\.(basename|list|len|yesno|flatten|date|scope|segment|join)\((-?\w*|"[^"\\()]*"|'[^'\\()]*')\)|:(label|sort)=(\w+|"[\w ]*"|'[\w ]*')""",
        RegexOptions.ExplicitCapture);

    private static BoundedRegex TermRegex => field ??= new(
        """(?<key>\w[\w.\[\]-]{0,200})\s*(![=~]|[<>]=?|[:=~])\s*("[^"\\]*"|'[^'\\]*'|\([\w\s,.*/'"-]*\)|[^\s()'"\\]+)""",
        RegexOptions.ExplicitCapture);
}
