using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Verification;

namespace Cavra.Actors.Evidence.Controls;

/// <summary>
/// An audit control: an auditor's question that is answered from evidence alone. Sessions are evaluated one at a time, and only if their
/// bundle is intact.
/// </summary>
public abstract class AuditControl
{
    private readonly List<ControlFinding> _findings = [];
    private readonly List<string> _unreadEvidence = [];

    /// <summary>The control's name on the command line.</summary>
    public abstract string Name { get; }

    /// <summary>The audit question that the control answers.</summary>
    public abstract string Question { get; }

    /// <summary>The description shown in CLI help.</summary>
    public virtual string Description => Question;

    /// <summary>The findings for the sessions, emergencies and other items that the control applies to.</summary>
    public IReadOnlyList<ControlFinding> Findings => _findings;

    /// <summary>The number of sessions examined, including those that the control does not apply to.</summary>
    public int SessionCount { get; private set; }

    /// <summary>A plural phrase for the items that the control checks, such as "changes" or "logins".</summary>
    public virtual string SubjectDescription => "changes";

    /// <summary>Whether the control can be restricted to the sessions of one environment.</summary>
    public virtual bool SupportsEnvironmentFilter => true;

    /// <summary>Descriptions of what the control cannot check.</summary>
    public virtual IReadOnlyCollection<string> Limitations => [];

    /// <summary>The environment to restrict the control to, or null for all environments.</summary>
    public string? Environment { get; init; }

    /// <summary>The location of each piece of evidence that could not be read, with the reason. Such evidence may hide violations.</summary>
    public IReadOnlyList<string> UnreadEvidence => _unreadEvidence;

    /// <summary>Whether all evidence was read and every finding shows that the control held.</summary>
    public bool IsSatisfied => _unreadEvidence.Count == 0 && _findings.TrueForAll(a => a.Result == ControlResult.Held);

    /// <summary>Factories for the controls that need no external logs. Each takes an optional environment filter.</summary>
    public static ImmutableArray<Func<string?, AuditControl>> Factories { get; } =
    [
        e => new TwoPersonApprovalControl { Environment = e },
        e => new NoSelfApprovalControl { Environment = e },
        e => new AiAgentLimitsControl { Environment = e },
        e => new EmergencyReviewControl { Environment = e },
        e => new PolicyChangeReviewControl { Environment = e },
        e => new PreApprovalControl { Environment = e },
    ];

    /// <summary>Evaluates the control for a session, unless the environment filter excludes it.</summary>
    public void ProcessSession(VerifiedSessionEvidence session)
    {
        var history = new SessionAuditTrail(session);
        if (Environment is not null && history.Environment != Environment) return;
        SessionCount++;
        EvaluateSession(history);
    }

    /// <summary>Completes the evaluation after the last session, adding the findings that depend on the whole archive.</summary>
    public virtual void CompleteEvaluation(EvidenceVerificationResult archive)
    {
        if (archive.Archive is not { } manifest)
            return;
        foreach (var session in manifest.Runs.Where(r => r.File != EvidenceMemberNames.GetBundleName(r.SessionId)))
            AddUnreadEvidence($"run {session.SessionId}: its bundle is not in the archive. Get the bundle from {session.File} and check it separately.");
    }

    private protected abstract void EvaluateSession(SessionAuditTrail session);

    private protected void AddFinding(ControlFinding finding) => _findings.Add(finding);

    private protected void AddUnreadEvidence(string problem) => _unreadEvidence.Add(problem);
}
