using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Recognizes a command that was sent before an upgrade by its own event, which no worker can influence (ADR 31).</summary>
internal static class ScriptFormatRules
{
    /// <summary>Returns the format to record when the step's command or rollback is sent, or null if the step needs no certificate.</summary>
    public static int? GetFormat(PlannedStep step) => UsesCertificates(step) ? FormatLevel.Newest : null;

    /// <summary>Returns the time that the running command has left if a server of another format sent it, or else null.</summary>
    public static TimeSpan? FindTimeLeftAfterUpgrade(Session session, DateTimeOffset now)
    {
        // An inspection precedes the approval of its change, so it never gets a certificate that could run the change.
        if (session.Run is not { IsInspection: false, ScriptFormat: not FormatLevel.Newest } run)
            return null;
        return UsesCertificates(session.Plan.Steps[run.Key.Step - 1]) ? run.ResultBy - now : null;
    }

    private static bool UsesCertificates(PlannedStep step) =>
        TargetKinds.ListSshHosts(step).Any(host => host.ConnectionChain.Any(login => login.Certificate));
}
