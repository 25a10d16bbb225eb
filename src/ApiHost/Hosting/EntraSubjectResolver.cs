using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Operations;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>
/// Gives an Entra ID account one subject for life. Neither a rename nor a switch of the subject claim to <c>oid</c> makes a second person, who
/// could approve the first one's requests.
/// </summary>
internal sealed class EntraSubjectResolver(ApiSettings settings, EntraSubjectStore store, TimeProvider time)
{
    public const string ObjectIdClaim = "oid";

    // Users cannot choose these themselves, unlike `email` and `name`.
    private static readonly string[] UserNameClaims = ["preferred_username", "upn"];

    /// <summary>Returns the user name in a token from Entra ID, or null for any other token.</summary>
    public static string? ReadUserName(JsonElement claims) => ReadObjectId(claims) is null
        ? null
        : UserNameClaims.Select(claim => TokenClaimsValidator.ReadNameClaim(claims, claim)).FirstOrDefault(name => name is not null);

    /// <summary>Returns the actor with the subject that its account is bound to. The first sign-in binds it.</summary>
    public async ValueTask<Actor> ResolveAsync(Actor actor, JsonElement claims, CancellationToken cancellationToken)
    {
        var claim = settings.Claims.SubjectClaim;
        if ((claim != ObjectIdClaim && !UserNameClaims.Contains(claim)) || ReadObjectId(claims) is not { } id) return actor;
        var subject = await store.FindAsync(actor.Tenant, settings.Issuer, id, cancellationToken)
            ?? await TryBindAsync(actor.Tenant, id, await ChooseSubjectAsync(actor, id, claims), cancellationToken)
            // The name belongs to another account, such as that of a former employee.
            ?? await TryBindAsync(actor.Tenant, id, id, cancellationToken)
            ?? throw new InvalidOperationException($"The object ID {id} is the subject of another account.");
        var name = ReadUserName(claims);
        var isNameUseful = name is not null && name != subject && PersonNameBook.IsValidName(name);
        return actor with { Subject = subject, DisplayName = isNameUseful ? name : actor.DisplayName };
    }

    private static string? ReadObjectId(JsonElement claims) =>
        claims.TryGetProperty("tid", out _) && TokenClaimsValidator.ReadNameClaim(claims, ObjectIdClaim) is { } id
            && !ServiceAccountRules.IsReservedSubject(id) ? id : null;

    // After a switch to `oid`, a person keeps the name that their runs, schedules and on-call shifts refer to.
    private async Task<string> ChooseSubjectAsync(Actor actor, string id, JsonElement claims)
    {
        if (actor.Subject != id || await store.IsKnownAsync(actor.Tenant, id)) return actor.Subject;
        foreach (var name in UserNameClaims.Select(claim => TokenClaimsValidator.ReadNameClaim(claims, claim)).OfType<string>())
        {
            if (!ServiceAccountRules.IsReservedSubject(name) && await store.IsKnownAsync(actor.Tenant, name)) return name;
        }

        return id;
    }

    private async Task<string?> TryBindAsync(TenantId tenant, string id, string subject, CancellationToken cancellationToken)
    {
        var entry = new AuditEntry(time.GetUtcNow(), subject, tenant, "person.bind", subject, "ok", null, null, $"object {id} at {settings.Issuer}");
        await store.BindAsync(settings.Issuer, id, entry);
        return await store.FindAsync(tenant, settings.Issuer, id, cancellationToken);
    }
}
