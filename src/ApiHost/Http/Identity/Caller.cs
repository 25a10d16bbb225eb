using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Microsoft.AspNetCore.Http.Features;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>A verified token: who it is, until when, and the subject's request budget.</summary>
internal sealed class Caller(Actor actor, DateTimeOffset expires, RequestBudget budget)
{
    private long _seenAtTicks;

    /// <summary>Who asks.</summary>
    public Actor Actor { get; } = actor;

    /// <summary>When the token ends.</summary>
    public DateTimeOffset Expires { get; } = expires;

    /// <summary>The hash of the account's token that was sent; null for an issuer's token.</summary>
    public string? AccountToken { get; init; }

    /// <summary>The subject's budget, shared by its tokens.</summary>
    public RequestBudget Budget { get; } = budget;

    /// <summary>The program that the issuer gave the token to; null when the token does not say.</summary>
    public string? Client { get; init; }

    /// <summary>The same, when an AI agent asks in a person's name: what comes of it says so.</summary>
    public Caller ForAgent() =>
        Actor.Source == SessionSource.Agent ? this : As(Actor with { Source = SessionSource.Agent, Agent = Actor.IsProgram ? null : Client });

    /// <summary>The same token, with what else is known of its subject.</summary>
    public Caller As(Actor actor) =>
        ReferenceEquals(actor, Actor) ? this : new(actor, Expires, Budget) { AccountToken = AccountToken, Client = Client };

    /// <summary>Returns the caller of an authorized request.</summary>
    public static Caller Of(HttpContext context) => context.Features.GetRequiredFeature<Caller>();

    /// <summary>Who asks for a change, with the address that the audit names.</summary>
    public static Actor ActorOf(HttpContext context) => Of(context).Actor with { Ip = AddressOf(context) };

    /// <summary>From where a request came.</summary>
    public static string? AddressOf(HttpContext context)
    {
        var address = context.Connection.RemoteIpAddress;
        return (address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address)?.ToString();
    }

    /// <summary>True about once a minute: the directory is to be told that the subject was seen.</summary>
    public bool IsDueForDirectory(DateTimeOffset now)
    {
        var last = Interlocked.Read(ref _seenAtTicks);
        return now.UtcTicks - last >= TimeSpan.TicksPerMinute && Interlocked.CompareExchange(ref _seenAtTicks, now.UtcTicks, last) == last;
    }
}
