using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Hosts.Connections;

/// <summary>The server's permission for one step to share its SSH logins with other commands of the same investigation.</summary>
/// <param name="Session">The run that the step belongs to.</param>
/// <param name="Tokens">The sharing token of each leased credential, by credential ID.</param>
/// <param name="LeasedAt">A timestamp taken before the credentials were requested.</param>
/// <param name="Lifetime">The duration of the step's shortest credential lease.</param>
internal sealed record LoginSharingGrant(
    SharedLoginPool Pool, SessionId Session, ImmutableDictionary<string, string> Tokens, long LeasedAt, TimeSpan Lifetime)
{
    /// <summary>A run on more hosts does not share its logins, because it would evict those of all other investigations.</summary>
    internal const int MaxHostsPerRun = SharedLoginReport.MaxPerWorker / 2;

    /// <summary>Returns the request for a shared login to one of the step's hosts, or null if that login must not be shared.</summary>
    /// <param name="demand">The SSH connections of the whole plan. If null, only the step's hosts are counted.</param>
    internal SharedLoginRequest? CreateRequest(ImmutableArray<PlannedHost> stepHosts, string hostName, HostConnectionDemand? demand)
    {
        if (Math.Max(stepHosts.Length, demand?.HostCount ?? 0) > MaxHostsPerRun)
            return null;
        // A certificate is issued for one script, so a route that includes a certificate login is never shared.
        if (stepHosts.FirstOrDefault(host => host.Name == hostName) is not { } target
            || target.ConnectionChain.Any(hop => hop.Certificate || !Tokens.ContainsKey(hop.KeyCredential)))
            return null;
        ImmutableArray<string> tokens = [.. target.ConnectionChain.Select(hop => Tokens[hop.KeyCredential]).Distinct(StringComparer.Ordinal)];
        return tokens.Length > SharedLoginReport.MaxTokens ? null : new(this, target.Name, SshHostDigest.ForPlannedHost(target), tokens);
    }
}

/// <summary>A step's request for a shared login to one host.</summary>
internal sealed record SharedLoginRequest(LoginSharingGrant Grant, string Host, string HostDigest, ImmutableArray<string> Tokens)
{
    /// <summary>Equal for requests with the same tenant, investigation, user, host settings and credential versions.</summary>
    internal string Key { get; } = string.Join('\n', Tokens.Prepend(HostDigest));

    /// <summary>Whether the command may use the login's <see cref="SpareShell"/>. It must be safe to repeat.</summary>
    internal bool AcceptsSpareShell { get; init; }
}
