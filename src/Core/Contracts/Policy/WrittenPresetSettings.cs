namespace Cavra.Actors.Policy;

/// <summary>
/// The settings that releases up to 1.3.0 wrote into a policy when an admin chose <c>team</c>. The preset itself has them now.
/// </summary>
public static class WrittenPresetSettings
{
    /// <summary>The only written setting that tightens the preset.</summary>
    public const string RootLogins = "root_logins";

    public const string RunbookFailures = "runbook_failures";
    public const string PodReads = "pod_reads";
    public const string ReplicaDeletions = "replica_deletions";
    public const string EndedPodDeletions = "ended_pod_deletions";

    /// <summary>Each setting with the value that is written.</summary>
    public static ImmutableArray<(string Name, string Value)> All { get; } =
    [
        ("unknown_changes", "one_approval"),
        ("privileged_previews", "automatic"),
        ("read_grants", "offer"),
        ("standing_approvals", "offer"),
        (RootLogins, "privileged"),
        ("read_grant_scope", "ticket"),
        ("source_and_socat", "one_approval"),
        (RunbookFailures, "as_written"),
        (PodReads, "grant"),
        (ReplicaDeletions, "one_approval"),
        (EndedPodDeletions, "one_approval"),
    ];

    /// <summary>The policy that choosing <c>team</c> gave a new tenant.</summary>
    public static string TeamPolicyText { get; } = "preset: team\nsettings:\n" + string.Concat(All.Select(s => $"  {s.Name}: {s.Value}\n"));

    /// <summary>Returns whether a policy has only what this or an earlier release writes for the preset.</summary>
    public static bool IsPlainChoice(string preset, string text) =>
        text == $"preset: {preset}\n" || (preset == "team" && text.Split('\n').All(TeamPolicyText.Split('\n').Contains));
}
