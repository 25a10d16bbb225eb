namespace Cavra.Actors.Evidence.Bundles;

/// <summary>The names of the files in evidence bundles and archives.</summary>
public static class MemberNames
{
    public const string Manifest = "manifest.json";
    public const string Signature = "manifest.sig";
    public const string Session = "session.json";
    public const string Events = "events.ndjson";
    public const string Approvals = "approvals.json";
    public const string Policy = "policy.json";
    public const string Credentials = "credentials.json";
    public const string Anchor = "anchor.json";
    public const string Outputs = "outputs/";
    public const string Runs = "runs.csv";
    public const string BreakGlasses = "break-glass.json";
    public const string Policies = "policy-changes.json";

    /// <summary>The files that every bundle contains in addition to the manifest and its signature.</summary>
    public static IReadOnlyList<string> Always { get; } = [Session, Events, Approvals, Policy, Credentials, Anchor];

    /// <summary>Returns the name of a session's bundle within an archive.</summary>
    public static string Bundle(long session) => string.Create(CultureInfo.InvariantCulture, $"evidence-{session}.zip");

    /// <summary>Returns the session ID in a bundle's file name, or null if the name is not a bundle name.</summary>
    public static long? ReadBundle(string name) =>
        name.StartsWith("evidence-", StringComparison.Ordinal) && name.EndsWith(".zip", StringComparison.Ordinal)
        && long.TryParse(name.AsSpan("evidence-".Length..^".zip".Length), NumberStyles.None, CultureInfo.InvariantCulture, out var session)
        && Bundle(session) == name
            ? session
            : null;

    /// <summary>Returns the name of the file that holds a step's output. <paramref name="stream"/> is <c>stdout</c> or <c>stderr</c>.</summary>
    public static string Output(int step, string stream) => string.Create(CultureInfo.InvariantCulture, $"{Outputs}{step}.{stream}");

    /// <summary>Returns the step number and stream in an output file's name, or null for any other name.</summary>
    public static (int Step, string Stream)? ReadOutput(string name)
    {
        if (!name.StartsWith(Outputs, StringComparison.Ordinal)) return null;
        var rest = name[Outputs.Length..].Split('.');
        return
            rest is [var number, "stdout" or "stderr"]
            && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var step)
            && Output(step, rest[1]) == name
            ? (step, rest[1])
            : null;
    }

    /// <summary>
    /// Returns whether a bundle may contain a file with this name. Names are never used as extraction paths, but unknown names are still
    /// rejected.
    /// </summary>
    public static bool IsKnown(string name) =>
        name is Manifest or Signature || Always.Contains(name, StringComparer.Ordinal) || ReadOutput(name) is not null;
}
