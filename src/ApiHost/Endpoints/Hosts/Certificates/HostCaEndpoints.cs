using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Hosts.Certificates;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hosts.Certificates;

/// <summary>The endpoints for the SSH certificate authority that the tenant's hosts trust (docs/guides/hosts.md).</summary>
internal static class HostCaEndpoints
{
    public static IServiceCollection AddHostCaEndpoints(this IServiceCollection services) =>
        services.AddLoginCertificates().AddSingleton<HostCaService>();

    public static void MapHostCaEndpoints(this IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/host-ca").RequireAuthorization(AccessPolicies.Admin);
        group.MapGet("", ListAsync)
            .WithSummary("List the SSH CA public keys, newest first. There are two keys during a rotation")
            .WithQuery<NoQuery>();
        MapChange("", CreateAsync, "Create the SSH certificate authority (CA) if it does not exist");
        MapChange("/rotate", RotateAsync, "Rotate the SSH CA key. Certificates are signed with both the old and new keys until you retire the old key");
        MapChange("/retire", RetireAsync, "Retire the previous SSH CA key");

        void MapChange(string path, Delegate handler, string summary) =>
            group.MapPost(path, handler).WithSummary(summary).AcceptsEmptyBody().ProducesErrors(ApiError.CredentialStore);
    }

    private static async Task<ApiResult<HostCaAnswer>> ListAsync(ApiCaller caller, HostCaService authority, CancellationToken token) =>
        ApiResults.From(await authority.ListKeysAsync(caller.Tenant, token));

    private static async Task<ApiResult<HostCaAnswer>> CreateAsync(ApiCaller caller, HostCaService authority) =>
        ApiResults.From(await authority.CreateAsync(caller.ToAuthor()));

    private static async Task<ApiResult<HostCaAnswer>> RotateAsync(ApiCaller caller, HostCaService authority) =>
        ApiResults.From(await authority.RotateAsync(caller.ToAuthor()));

    private static async Task<ApiResult<HostCaAnswer>> RetireAsync(ApiCaller caller, HostCaService authority) =>
        ApiResults.From(await authority.RetireAsync(caller.ToAuthor()));
}

/// <summary>SSH certificates in OpenSSH format. The certificate from the newest certificate authority is first.</summary>
internal sealed record CertificatesAnswer(ImmutableArray<string> Certificates);
