using Cavra.Actors.Evidence.Controls;
using Cavra.Actors.Hosts;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Evidence.Logins;

/// <summary>A worker's report that a command ran over an SSH login that an earlier session made.</summary>
/// <param name="Event">The event that contains the report.</param>
/// <param name="OpenedBy">The ID of the session that logged in.</param>
internal sealed record ReusedLoginClaim(StoredEvent Event, long OpenedBy, DateTimeOffset LoggedInAt)
{
    /// <summary>Returns a command's reports by host name. Ignores a report that names a login too old to be reused.</summary>
    /// <param name="tolerance">The allowed clock skew.</param>
    public static Dictionary<string, ReusedLoginClaim> ReadForCommand(SessionAuditTrail session, SentCommand command, TimeSpan tolerance)
    {
        var claims = new Dictionary<string, ReusedLoginClaim>(StringComparer.Ordinal);
        var nextCommandId = session.Commands.Find(next => next.Event.EventId > command.Event.EventId)?.Event.EventId ?? long.MaxValue;
        var maxAge = SharedLoginReport.MaxLifetime + tolerance;
        foreach (var hostsEvent in session.SessionEvidence.Events.Where(e =>
            e.EventId > command.Event.EventId && e.EventId < nextCommandId && e.EventType == EventTypes.StepHosts))
        {
            using var payload = JsonDocument.Parse(hostsEvent.Payload);
            foreach (var host in SessionAuditTrail.GetJsonArray(payload.RootElement, "hosts"))
            {
                var login = SessionAuditTrail.GetJsonProperty(host, "reused_login");
                if (SessionAuditTrail.GetJsonProperty(login, "session_id") is { ValueKind: JsonValueKind.Number } id && id.TryGetInt64(out var run)
                    && SessionAuditTrail.GetJsonProperty(login, "age_ms") is { ValueKind: JsonValueKind.Number } age
                    && age.TryGetInt32(out var ageMs) && ageMs >= 0 && ageMs <= maxAge.TotalMilliseconds)
                {
                    // The worker sends the first report when it measures the age. The host's result repeats the same age later.
                    claims.TryAdd(SessionAuditTrail.GetJsonString(host, "host"), new(hostsEvent, run, hostsEvent.CreatedAt.AddMilliseconds(-ageMs)));
                }
            }
        }

        return claims;
    }
}
