using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Registries;

/// <summary>Who changes something.</summary>
/// <param name="Actor">Who it is.</param>
/// <param name="TraceId">The request's trace, for the audit.</param>
/// <param name="Seen">The version that the change replaces, 0 for none; any when null.</param>
public sealed record Author(Actor Actor, string? TraceId, long? Seen = null)
{
    /// <summary>Creates the audit entry for a successful action by this author.</summary>
    public AuditEntry CreateAuditEntry(DateTimeOffset at, string action, string target, string? detail) =>
        new(at, Actor.Subject, Actor.Tenant, action, target, "ok", Actor.Ip, TraceId, detail);
}

/// <summary>What became of a change.</summary>
/// <param name="Item">The thing after the change, or as it was before it was removed.</param>
/// <param name="Refusal">Why nothing was changed, or null.</param>
public sealed record Edit<T>(T? Item, Refusal? Refusal = null)
    where T : class
{
    /// <summary>Whether it was added.</summary>
    public bool IsNew { get; init; }

    /// <summary>The text of a secret that the change made: it is stored nowhere.</summary>
    public string? Secret { get; init; }

    /// <summary>Nothing was changed.</summary>
    public static Edit<T> Refused(ApiError code, string detail) => new(null, Refusal.Of(code, detail));

    /// <summary>Nothing was changed, because a field of the request is invalid.</summary>
    public static Edit<T> Invalid(string field, string message) => new(null, FieldRefusal.Create(field, message));

    /// <summary>Leaves the secret out.</summary>
    public override string ToString() => Refusal?.Code ?? typeof(T).Name;
}
