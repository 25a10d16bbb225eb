using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Wrap;

/// <summary>An agent's token. The wrapper keeps renewing it, so it expires by itself if the wrapper is killed.</summary>
internal sealed class AgentTokenLease : IAsyncDisposable
{
    private static readonly TimeSpan RenewalInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RevocationTimeout = TimeSpan.FromSeconds(10);

    private readonly ApiCommandContext _call;
    private readonly string _id;
    private DateTimeOffset _renewedAt;

    private AgentTokenLease(ApiCommandContext call, AgentTokenAnswer token)
    {
        _call = call;
        _id = token.Id;
        _renewedAt = call.Context.Time.GetUtcNow();
        Secret = token.Secret;
    }

    internal string Secret { get; }

    /// <summary>Returns null if the caller is an agent already, as its service account is.</summary>
    internal static async Task<AgentTokenLease?> StartAsync(ApiCommandContext call, string agent)
    {
        if ((await call.Client.Me.GetAsync(call.CancellationToken)).Source == "agent")
            return null;
        return new(call, await call.Client.AgentTokens.PostAsync(new AgentTokenRequest { Agent = agent }, call.CancellationToken));
    }

    /// <summary>Uses the time of day, which unlike a timer advances while a laptop sleeps.</summary>
    internal async Task RenewIfDueAsync(ApiCommandContext call)
    {
        var now = call.Context.Time.GetUtcNow();
        if ((now - _renewedAt).Duration() < RenewalInterval)
            return;
        await call.Client.AgentTokens[_id].Renew.PostAsync(call.CancellationToken);
        _renewedAt = now;
    }

    public async ValueTask DisposeAsync()
    {
        using var timeout = new CancellationTokenSource(RevocationTimeout, _call.Context.Time);
        try
        {
            await _call.Client.AgentTokens[_id].DeleteAsync(timeout.Token);
        }
        catch (Exception error) when (error is CliFailureException or OperationCanceledException)
        {
            _call.Printer.PrintStatus("cavra: warning: the agent's token was not revoked. It expires within five minutes.");
        }
    }
}
