namespace Cavra.Actors.Evidence.Controls;

/// <summary>
/// Checks that AI agents started only the runbooks, and used only the environments, that their service accounts allowed at the time.
/// </summary>
internal sealed class AiAgentLimitsControl : AuditControl
{
    public override string Name => "agents";

    public override string Question => "Did AI agents stay within the limits of their service accounts?";

    public override string Description => "Check that AI agents stayed within the limits of their service accounts";

    public override string SubjectDescription => "runs started by AI agents";

    private protected override void EvaluateSession(SessionAuditTrail session)
    {
        if (session.Trigger != "agent") return;
        var proof = SessionAuditTrail.CreateEventProof(
            session.CreatedEvent!, $"{session.RequestedBy} started {session.RunbookId} in {session.Environment}");
        if (SessionAuditTrail.GetJsonProperty(session.StartFacts, "limits") is not { ValueKind: JsonValueKind.Object } limits)
        {
            AddFinding(session.CreateFinding(ControlResult.Unknown, "the run does not record the limits of its service account", proof));
            return;
        }

        var (runbooks, environments) = (SessionAuditTrail.GetJsonStrings(limits, "runbooks"),
            SessionAuditTrail.GetJsonStrings(limits, "environments"));
        var isWithin = (runbooks.IsEmpty || runbooks.Any(p => MatchesRunbookPattern(p, session.RunbookId)))
            && (environments.IsEmpty || environments.Contains(session.Environment));
        var allowedScope = $"{FormatList(runbooks, "any runbook")} in {FormatList(environments, "any environment")}";
        AddFinding(
            session.CreateFinding(isWithin ? ControlResult.Held : ControlResult.Exception, $"{session.RequestedBy} may start {allowedScope}", proof));
    }

    private static string FormatList(ImmutableArray<string> names, string whenEmpty) => names.IsEmpty ? whenEmpty : string.Join(", ", names);

    private static bool MatchesRunbookPattern(string pattern, string runbook) =>
        pattern.EndsWith('*') ? runbook.StartsWith(pattern[..^1], StringComparison.Ordinal) : runbook == pattern;
}
