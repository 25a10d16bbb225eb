using Cavra.Actors.Sessions;
using Orleans.CodeGeneration;

namespace Cavra.Actors.Notifications;

/// <summary>Owns a tenant's Slack connections, so that a cluster opens each one once. Keyed by tenant.</summary>
[Alias("cavra.ISlackApp"), Version(1)]
public interface ISlackApp : IGrainWithStringKey
{
    /// <summary>Starts the connections unless they are running. Every silo calls this periodically, which replaces a lost activation.</summary>
    [Alias("EnsureRunning"), OneWay]
    Task EnsureRunningAsync();

    /// <summary>Asks Slack about each channel's app token, and returns the channels whose buttons do not work.</summary>
    [Alias("ListProblems"), AlwaysInterleave]
    Task<ImmutableArray<NamedValue>> ListProblemsAsync();
}
