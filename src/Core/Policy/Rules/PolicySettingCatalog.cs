using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Defines the fields under <c>settings</c>. Each has a strict and a relaxed value.</summary>
public static class PolicySettingCatalog
{
    private static readonly Setting[] All =
    [
        new("reads", "approval_in_prod", "automatic", "Whether proven reads and enforced previews run without approval.",
            s => s.ShouldAutoApproveReads, (s, value) => s with { ShouldAutoApproveReads = value }),
        new("privileged_previews", "approval", "automatic", "Whether a preview lists a command's matches as another user without approval.",
            s => s.CanPreviewWithPrivileges, (s, value) => s with { CanPreviewWithPrivileges = value }),
        new("source_and_socat", "unanalyzable", "one_approval", "How to approve sourcing a named file, and socat to a Unix socket.",
            s => s.CanApproveSourcesAlone, (s, value) => s with { CanApproveSourcesAlone = value }),
        new("read_grant_scope", "command", "ticket", "Whether a read grant can cover the other hosts and users of its ticket.",
            s => s.ShouldOfferTicketGrants, (s, value) => s with { ShouldOfferTicketGrants = value }),
        new("root_logins", "privileged", "ordinary", "Whether a read through a root login is approved like one through sudo.",
            s => !s.ProtectsRootLogins, (s, value) => s with { ProtectsRootLogins = !value }),
        new("slack_approvals", "never", "allow", "Whether linked approvers can vote in Slack.",
            s => s.AllowsSlackApprovals, (s, value) => s with { AllowsSlackApprovals = value }),
        new("read_grants", "never", "offer", "Whether one approval can cover a period of reads as another user or in a database.",
            s => s.ShouldOfferReadGrants, (s, value) => s with { ShouldOfferReadGrants = value }),
        new("on_call_reads", "approval", "granted", "Whether a person who is on call has the read grant in advance.",
            s => s.GrantsReadsOnCall, (s, value) => s with { GrantsReadsOnCall = value }),
        new("standing_approvals", "never", "offer", "Whether one approval can cover future runs of a runbook.",
            s => s.AllowsStandingApprovals, (s, value) => s with { AllowsStandingApprovals = value }),
        new("approvals", "per_step_in_prod", "once_per_run", "How often a run asks for approval if it requests no approval mode.",
            s => s.ShouldApproveOnce, (s, value) => s with { ShouldApproveOnce = value }),
        new("unknown_programs", "deny", "one_approval", "What happens to a command that is not on the allow-list.",
            s => s.CanApproveUnknownPrograms, (s, value) => s with { CanApproveUnknownPrograms = value }),
        new("unanalyzable_code", "deny", "two_approvals", "What happens to code that Cavra cannot analyze.",
            s => s.CanApproveUnanalyzableCode, (s, value) => s with { CanApproveUnanalyzableCode = value }),
        new("changes_without_rollback", "two_approvals", "one_approval", "What an irreversible step needs in prod if its programs are known.",
            s => s.CanApproveIrreversibleAlone, (s, value) => s with { CanApproveIrreversibleAlone = value }),
        new("unknown_changes", "two_approvals", "one_approval", "What an unknown program without a working rollback needs in prod.",
            s => s.CanApproveUnknownChangesAlone, (s, value) => s with { CanApproveUnknownChangesAlone = value }),
        new("missing_ticket", "refuse", "generate", "What happens to a change that is started without a ticket.",
            s => s.ShouldGenerateTickets, (s, value) => s with { ShouldGenerateTickets = value }),
        new("prod_only_runbooks", "prod-critical", "prod-standard", "The default profile of a runbook that can run only in prod.",
            s => s.IsCriticalProfileExplicit, (s, value) => s with { IsCriticalProfileExplicit = value }),
        new(WrittenPresetSettings.RunbookFailures, "restricted", "as_written",
            "Whether newly saved runbooks keep their on_failure in prod, and a missing rollback makes a step irreversible.",
            s => s.FollowsAuthors, (s, value) => s with { FollowsAuthors = value }),
        new(WrittenPresetSettings.PodReads, "approval", "grant", "Whether a read grant can cover proven reads through kubectl exec.",
            s => s.ShouldOfferPodGrants, (s, value) => s with { ShouldOfferPodGrants = value }),
        new(WrittenPresetSettings.ReplicaDeletions, "two_approvals", "one_approval", "What deleting a pod needs if another replica is ready.",
            s => s.CanDeleteReplicaAlone, (s, value) => s with { CanDeleteReplicaAlone = value }),
        new(WrittenPresetSettings.EndedPodDeletions, "two_approvals", "one_approval", "What deleting pods needs if all of them have ended.",
            s => s.CanDeleteEndedPodsAlone, (s, value) => s with { CanDeleteEndedPodsAlone = value }),
    ];

    internal static ObjectShape Shape { get; } = new("Overrides single settings of the preset. Requires a preset.",
        [.. All.Select(s => new FieldShape(s.Name, new ChoiceShape(s.Description, s.StrictValue, s.RelaxedValue)))]);

    /// <summary>Returns each setting's name and value, as they are written in a policy file.</summary>
    public static ImmutableArray<(string Name, string Value)> ListValues(PolicySettings settings) =>
        [.. All.Select(s => (s.Name, s.IsRelaxed(settings) ? s.RelaxedValue : s.StrictValue))];

    /// <summary>Returns each setting that a change relaxes, with its new value.</summary>
    public static ImmutableArray<(string Name, string Value)> ListLooser(PolicySettings before, PolicySettings after) =>
        [.. All.Where(s => s.IsRelaxed(after) && !s.IsRelaxed(before)).Select(s => (s.Name, s.RelaxedValue))];

    /// <summary>Returns the settings with the values that a validated file sets.</summary>
    internal static PolicySettings ApplyOverrides(PolicySettings settings, RawMapReader file) =>
        All.Aggregate(settings, (result, s) =>
            file.GetMap("settings")?.GetString(s.Name) is { } value ? s.WithRelaxed(result, value == s.RelaxedValue) : result);

    internal static bool IsAtLeastAsStrict(PolicySettings settings, PolicySettings other) =>
        Array.TrueForAll(All, s => !s.IsRelaxed(settings) || s.IsRelaxed(other));

    private sealed record Setting(
        string Name, string StrictValue, string RelaxedValue, string Description,
        Func<PolicySettings, bool> IsRelaxed, Func<PolicySettings, bool, PolicySettings> WithRelaxed);
}
