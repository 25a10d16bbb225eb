using Cavra.Actors.Identity;

namespace Cavra.Actors.Assurance;

/// <summary>
/// An accepted handoff of operating checks, keyed by <see cref="AssuranceGrainKey"/>. It runs each check on its interval as a session of the
/// check's runbook.
/// </summary>
[Alias("cavra.IHandoff")]
public interface IHandoff : IGrainWithStringKey
{
    /// <summary>Accepts the handoff and runs the first checks immediately. Idempotent.</summary>
    [Alias("Accept")]
    Task<AssuranceReply> StartHandoffAsync(Actor actor, AcceptHandoff handoff, string? traceId);

    /// <summary>Returns the handoff and the status of its checks. The reply has no JSON if the handoff does not exist.</summary>
    [Alias("View")]
    Task<AssuranceReply> GetHandoffAsync();

    /// <summary>Ends the handoff so that no more checks start. Sessions that are already running continue.</summary>
    [Alias("End")]
    Task<AssuranceReply> EndHandoffAsync(Actor actor, string? traceId);
}
