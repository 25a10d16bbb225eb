using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Microsoft.AspNetCore.Http.Features;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>The authenticated caller of a request: its identity, token expiry and rate limit.</summary>
internal sealed class Caller(Actor actor, DateTimeOffset expires, RequestBudget budget)
{
    private long _seenAtTicks;

    /// <summary>The user or service account that makes the request.</summary>
    public Actor Actor { get; } = actor;

    public DateTimeOffset Expires { get; } = expires;

    /// <summary>The hash of the service account token, or null if the token is from the identity provider.</summary>
    public string? AccountToken { get; init; }

    /// <summary>The subject's rate limiter, which is shared by all of the subject's tokens.</summary>
    public RequestBudget Budget { get; } = budget;

    /// <summary>The OAuth client that the token was issued to, or null if the token has no client claim.</summary>
    public string? Client { get; init; }

    /// <summary>
    /// Returns this caller marked as an AI agent acting on a person's behalf, so that its actions are attributed to the AI agent.
    /// </summary>
    public Caller ForAgent() =>
        Actor.Source == SessionSource.Agent ? this : As(Actor with { Source = SessionSource.Agent, Agent = Actor.IsProgram ? null : Client });

    /// <summary>Returns a caller with the same token and updated actor details.</summary>
    public Caller As(Actor actor) =>
        ReferenceEquals(actor, Actor) ? this : new(actor, Expires, Budget) { AccountToken = AccountToken, Client = Client };

    /// <summary>Returns the caller of an authorized request.</summary>
    public static Caller Of(HttpContext context) => context.Features.GetRequiredFeature<Caller>();

    /// <summary>Returns the request's actor with the client IP address set, for changes that are written to the audit log.</summary>
    public static Actor ActorOf(HttpContext context) => Of(context).Actor with { Ip = AddressOf(context) };

    /// <summary>Returns the client's IP address. IPv4-mapped IPv6 addresses are converted to IPv4.</summary>
    public static string? AddressOf(HttpContext context)
    {
        var address = context.Connection.RemoteIpAddress;
        return (address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address)?.ToString();
    }

    /// <summary>Returns true at most once a minute, when the subject's activity should be reported to the subject directory.</summary>
    public bool IsDueForDirectory(DateTimeOffset now)
    {
        var last = Interlocked.Read(ref _seenAtTicks);
        return now.UtcTicks - last >= TimeSpan.TicksPerMinute && Interlocked.CompareExchange(ref _seenAtTicks, now.UtcTicks, last) == last;
    }
}
