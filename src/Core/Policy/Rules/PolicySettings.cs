namespace Cavra.Actors.Policy.Rules;

/// <summary>The settings that a preset consists of. The defaults are those of <c>strict</c>, which follows the specification.</summary>
public sealed record PolicySettings
{
    /// <summary>The settings of a policy that names no preset and changes no setting.</summary>
    public static PolicySettings Strict { get; } = new();

    /// <summary>Whether proven reads and enforced previews run without approval, unless they can reveal credentials or database contents.</summary>
    public bool ShouldAutoApproveReads { get; init; }

    /// <summary>Whether a preview can list a command's matches as another user without approval. Only servers apply this setting.</summary>
    public bool CanPreviewWithPrivileges { get; init; }

    /// <summary>Whether a read on a host whose login user is root needs the approval of a read through sudo.</summary>
    public bool ProtectsRootLogins { get; init; }

    /// <summary>Whether sourcing a named file, and socat to a Unix socket, are approved like unknown programs.</summary>
    public bool CanApproveSourcesAlone { get; init; }

    /// <summary>Whether a read grant can cover a whole ticket. Only servers apply this setting.</summary>
    public bool ShouldOfferTicketGrants { get; init; }

    /// <summary>Whether an approver can grant a period of privileged reads. Only servers apply this setting.</summary>
    public bool ShouldOfferReadGrants { get; init; }

    /// <summary>Whether a read grant can cover reads inside pods.</summary>
    public bool ShouldOfferPodGrants { get; init; }

    /// <summary>Whether one approval is enough to delete a pod whose Deployment has another ready replica.</summary>
    public bool CanDeleteReplicaAlone { get; init; }

    /// <summary>Whether one approval is enough to delete pods that have all ended.</summary>
    public bool CanDeleteEndedPodsAlone { get; init; }

    /// <summary>Whether a person who is on call needs no approval for the reads that a grant can cover. Only servers apply this setting.</summary>
    public bool GrantsReadsOnCall { get; init; }

    /// <summary>Whether approvers can approve future runs of a runbook. Only servers apply this setting.</summary>
    public bool AllowsStandingApprovals { get; init; }

    /// <summary>Whether a run that requests no approval mode has one approval for all of its steps.</summary>
    public bool ShouldApproveOnce { get; init; }

    /// <summary>Whether a command that is not on the allow list needs approval instead of being denied.</summary>
    public bool CanApproveUnknownPrograms { get; init; }

    /// <summary>Whether code that cannot be analyzed needs two approvals instead of being denied.</summary>
    public bool CanApproveUnanalyzableCode { get; init; }

    /// <summary>Whether one approval is enough for an irreversible step whose programs are all on the allow list.</summary>
    public bool CanApproveIrreversibleAlone { get; init; }

    /// <summary>Whether an unknown program without a working rollback needs no more approvals than a known one.</summary>
    public bool CanApproveUnknownChangesAlone { get; init; }

    /// <summary>Whether a change that is started without a ticket gets a generated one.</summary>
    public bool ShouldGenerateTickets { get; init; }

    /// <summary>Whether a prod-only runbook uses <c>prod-standard</c> unless the runbook or the policy names <c>prod-critical</c>.</summary>
    public bool IsCriticalProfileExplicit { get; init; }

    /// <summary>Whether runbooks that are saved now decide what a failure means in <c>prod-standard</c>. Only servers apply this setting.</summary>
    public bool FollowsAuthors { get; init; }

    /// <summary>Whether approvers can vote in Slack. Only servers apply this setting.</summary>
    public bool AllowsSlackApprovals { get; init; }
}
