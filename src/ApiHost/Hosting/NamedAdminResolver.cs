using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Operations;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>
/// Grants roles to the users in <c>CAVRA_ADMINS</c>. Each name is bound to the issuer and subject that first signs in with it, because
/// email addresses and user names can be reassigned.
/// </summary>
internal sealed class NamedAdminResolver(ApiSettings settings, NamedAdminStore store, TimeProvider time)
{
    // Auditors see every team's runs, so an upgrade must not add that role by itself.
    private readonly string[] _grantedRoles = settings.AreNamedAdminsAuditors
        ? [Roles.Admin, Roles.Operator, Roles.Approver, Roles.Auditor]
        : [Roles.Admin, Roles.Operator, Roles.Approver];

    /// <summary>Returns the actor, with the admins' roles if the verified claims identify a named admin.</summary>
    public async ValueTask<Actor> AddRolesAsync(Actor actor, JsonElement claims, CancellationToken cancellationToken)
    {
        if (actor.Tenant.Value != settings.AdminTenant || actor.Owner is not null || ReadText(claims, "sub") is not { } subject) return actor;
        foreach (var name in settings.NamedAdmins.Where(name => name == subject || IsNamed(claims, name)))
        {
            var entry = new AuditEntry(
                time.GetUtcNow(), actor.Subject, actor.Tenant, "admin.bind", name, "ok", null, null, $"subject {subject} at {settings.Issuer}");
            // Names match in any case, so respelling one must not release its binding.
            if (await store.GetOrBindAsync(settings.Issuer, name.ToLowerInvariant(), subject, entry, cancellationToken) == subject)
                return actor with { Roles = [.. actor.Roles.Union(_grantedRoles, StringComparer.Ordinal)] };
        }

        return actor;
    }

    private bool IsNamed(JsonElement claims, string name)
    {
        // If the provider verifies addresses, an address never matches a user name, which people may be able to choose freely.
        if (name.Contains('@', StringComparison.Ordinal) && claims.TryGetProperty("email_verified", out var verified))
            return verified.ValueKind == JsonValueKind.True && HasValue("email");
        if (settings.Claims.SubjectClaim == EntraSubjectResolver.ObjectIdClaim && IsName(EntraSubjectResolver.ReadUserName(claims))) return true;
        return settings.Claims.SubjectClaim is not ("email" or "sub") && HasValue(settings.Claims.SubjectClaim);

        bool HasValue(string claim) => IsName(ReadText(claims, claim));

        bool IsName(string? value) => value is not null && (value == name || Ascii.EqualsIgnoreCase(value, name));
    }

    private static string? ReadText(JsonElement claims, string path) =>
        TokenClaimMapping.FindClaim(claims, path) is { ValueKind: JsonValueKind.String } value
            && value.GetString() is { Length: > 0 and <= 255 } text && !text.Any(char.IsControl) ? text : null;
}
