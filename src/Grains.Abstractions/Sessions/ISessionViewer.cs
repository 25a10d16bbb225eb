using Cavra.Actors.Identity;

namespace Cavra.Actors.Sessions;

/// <summary>
/// Reads parts of a session's current state (see <see cref="ISessionSnapshot"/>). The grain key is the session ID. Each read returns null if
/// the tenant has no such session.
/// </summary>
[Alias("cavra.ISessionViewer")]
public interface ISessionViewer : IGrainWithIntegerKey
{
    [Alias("Brief"), AlwaysInterleave]
    Task<SessionView?> GetBriefViewAsync(TenantId tenant);

    [Alias("Steps"), AlwaysInterleave]
    Task<StepPage?> ListStepsAsync(TenantId tenant, RunPageQuery query);

    [Alias("Hosts"), AlwaysInterleave]
    Task<RunHostPage?> ListHostsAsync(TenantId tenant, RunPageQuery query);

    [Alias("StepHosts"), AlwaysInterleave]
    Task<StepHostPage?> ListStepHostsAsync(TenantId tenant, int stepNumber, RunPageQuery query);

    /// <summary>Waits like <see cref="IExecutionSession.WaitForCompletionAsync"/>, without building a view.</summary>
    [Alias("WaitForEnd"), AlwaysInterleave]
    Task WaitForEndAsync(TimeSpan timeout);
}
