namespace Cavra.Actors.Evidence.Bundles;

/// <summary>Names of a bundle's members.</summary>
public static class MemberNames
{
#pragma warning disable CS1591 // Each name says itself.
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
#pragma warning restore CS1591

    /// <summary>The members that every bundle has besides manifest and signature.</summary>
    public static IReadOnlyList<string> Always { get; } = [Session, Events, Approvals, Policy, Credentials, Anchor];

    /// <summary>The member of an archive with a run's bundle.</summary>
    public static string Bundle(long session) => string.Create(CultureInfo.InvariantCulture, $"evidence-{session}.zip");

    /// <summary>The run whose bundle a member is; null for any other name.</summary>
    public static long? ReadBundle(string name) =>
        name.StartsWith("evidence-", StringComparison.Ordinal) && name.EndsWith(".zip", StringComparison.Ordinal)
        && long.TryParse(name.AsSpan("evidence-".Length..^".zip".Length), NumberStyles.None, CultureInfo.InvariantCulture, out var session)
        && Bundle(session) == name
            ? session
            : null;

    /// <summary>The member with a step's output; <paramref name="stream"/> is stdout or stderr.</summary>
    public static string Output(int step, string stream) => string.Create(CultureInfo.InvariantCulture, $"{Outputs}{step}.{stream}");

    /// <summary>Step and stream of an output member; null for any other name.</summary>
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

    /// <summary>Whether a bundle may have a member of this name. Nothing is ever unpacked by it, and still no other name is let in.</summary>
    public static bool IsKnown(string name) =>
        name is Manifest or Signature || Always.Contains(name, StringComparer.Ordinal) || ReadOutput(name) is not null;
}
