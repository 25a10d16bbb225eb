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

    /// <summary>Writes a 403 response and returns true if the caller belongs to another tenant.</summary>
    /// <param name="action">What was refused, as the subject of a sentence.</param>
    public async ValueTask<bool> RejectOtherTenantAsync(HttpContext context, string action, string alternative = "")
    {
        var tenant = AuthenticatedCaller.FromContext(context).Actor.Tenant;
        if (await IsAdminTenantAsync(tenant, context.RequestAborted)) return false;
        await ProblemResponseWriter.WriteAsync(
            context, ApiError.Forbidden,
            $"{action} affects all tenants, so it requires an admin of the installation's admin tenant (CAVRA_ADMIN_TENANT), not of "
                + $"{tenant.Value}. {alternative}".TrimEnd());
        return true;
    }
}
