using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>Limits actions that affect every tenant to the admin tenant. The endpoint's own policy requires the admin role.</summary>
/// <param name="configured">The admin tenant, or null to use the installation's first.</param>
/// <param name="ignoredSubjects">See <see cref="IAdminTenantStore.GetOrDesignateAsync"/>.</param>
internal sealed class AdminTenantAuthorizer(IAdminTenantStore store, string? configured, string[] ignoredSubjects)
{
    private string? _adminTenant = configured;

    public async ValueTask<bool> IsAdminTenantAsync(TenantId tenant, CancellationToken cancellationToken) =>
        tenant.Value == (_adminTenant ??= (await store.GetOrDesignateAsync(tenant, ignoredSubjects, cancellationToken)).Value);

    /// <summary>Returns a refusal if the tenant is not the admin tenant.</summary>
    /// <param name="action">The refused action, as the subject of a sentence.</param>
    public async ValueTask<Refusal?> CheckAsync(TenantId tenant, string action, string alternative, CancellationToken cancellationToken)
    {
        if (await IsAdminTenantAsync(tenant, cancellationToken)) return null;
        return Refusal.Create(
            ApiError.Forbidden,
            $"{action} affects all tenants, so it requires an admin of the installation's admin tenant (CAVRA_ADMIN_TENANT), not of "
                + $"{tenant.Value}. {alternative}".TrimEnd());
    }

    /// <summary>Writes a 403 response and returns true if the caller belongs to another tenant.</summary>
    public async ValueTask<bool> RejectOtherTenantAsync(HttpContext context, string action)
    {
        var refusal = await CheckAsync(AuthenticatedCaller.FromContext(context).Actor.Tenant, action, "", context.RequestAborted);
        if (refusal is not null) await ProblemResponseWriter.WriteAsync(context, refusal);
        return refusal is not null;
    }
}
