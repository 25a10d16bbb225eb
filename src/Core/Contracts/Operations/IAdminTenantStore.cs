using Cavra.Actors.Identity;

namespace Cavra.Actors.Operations;

/// <summary>Stores the installation's first tenant, whose admins manage what all tenants share unless another one is configured.</summary>
public interface IAdminTenantStore
{
    /// <summary>Returns the stored tenant. The first call stores the oldest tenant that has an admin.</summary>
    /// <param name="fallback">The tenant to store if no admin has been recorded yet.</param>
    /// <param name="ignoredSubjects">Subjects that do not count as admins, each as <c>TENANT/NAME</c>.</param>
    Task<TenantId> GetOrDesignateAsync(TenantId fallback, string[] ignoredSubjects, CancellationToken cancellationToken);
}
