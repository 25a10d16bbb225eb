namespace Cavra.Actors.Evidence.Bundles;

/// <summary>The names of the files in evidence bundles and archives.</summary>
public static class EvidenceMemberNames
{
    public const string Manifest = "manifest.json";
    public const string Signature = "manifest.sig";
    public const string Session = "session.json";
    public const string Events = "events.ndjson";
    public const string Approvals = "approvals.json";
    public const string Policy = "policy.json";
    public const string Credentials = "credentials.json";
    public const string Anchor = "anchor.json";
    public const string OutputsPrefix = "outputs/";
    public const string SessionList = "runs.csv";
    public const string BreakGlasses = "break-glass.json";
    public const string PolicyChangeList = "policy-changes.json";

    /// <summary>The files that every bundle contains in addition to the manifest and its signature.</summary>
    public static IReadOnlyList<string> RequiredMembers { get; } = [Session, Events, Approvals, Policy, Credentials, Anchor];

    /// <summary>Returns the name of a session's bundle within an archive.</summary>
    public static string GetBundleName(long sessionId) => string.Create(CultureInfo.InvariantCulture, $"evidence-{sessionId}.zip");

    /// <summary>Returns the session ID in a bundle's file name, or null if the name is not a bundle name.</summary>
    public static long? ParseBundleName(string name) =>
        name.StartsWith("evidence-", StringComparison.Ordinal) && name.EndsWith(".zip", StringComparison.Ordinal)
        && long.TryParse(name.AsSpan("evidence-".Length..^".zip".Length), NumberStyles.None, CultureInfo.InvariantCulture, out var session)
        && GetBundleName(session) == name
            ? session
            : null;

    /// <summary>Returns the name of the file that holds a step's output. <paramref name="stream"/> is <c>stdout</c> or <c>stderr</c>.</summary>
    public static string GetOutputName(int step, string stream) => string.Create(CultureInfo.InvariantCulture, $"{OutputsPrefix}{step}.{stream}");

    /// <summary>Returns the step number and stream in an output file's name, or null for any other name.</summary>
    public static (int Step, string Stream)? ParseOutputName(string name)
    {
        if (!name.StartsWith(OutputsPrefix, StringComparison.Ordinal)) return null;
        var rest = name[OutputsPrefix.Length..].Split('.');
        return
            rest is [var number, "stdout" or "stderr"]
            && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var step)
            && GetOutputName(step, rest[1]) == name
            ? (step, rest[1])
            : null;
    }

    /// <summary>
    /// Returns whether a bundle may contain a file with this name. Names are never used as extraction paths, but unknown names are still
    /// rejected.
    /// </summary>
    public static bool IsAllowedInBundle(string name) =>
        name is Manifest or Signature || RequiredMembers.Contains(name, StringComparer.Ordinal) || ParseOutputName(name) is not null;
}
