using System.Net;
using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Removals;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Credentials;

/// <summary>
/// Endpoints for credential metadata, and the only endpoint that accepts a credential value (docs/guides/secrets.md). No endpoint ever
/// returns a value.
/// </summary>
internal sealed class CredentialEndpoints(
    CredentialEditor editor,
    IRegistryDirectory<ImmutableArray<Credential>> directory,
    ICredentialLedger ledger,
    EnvironmentAuthorizer environmentAuthorizer,
    RunAuthorizer runs,
    DependentRunService dependentRuns,
    TimeProvider time
)
{
    private const int MaxNameLength = 200;

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/credentials").RequireAuthorization(AccessPolicies.ListCredentials);
        group.EnforceIfMatch(async context => (await FindStoredCredentialsAsync(context)).Select(c => (long?)c.Version).Max());
        MapQueryEndpoints(group);
        MapCommandEndpoints(group);
    }

    private void MapQueryEndpoints(IEndpointRouteBuilder group)
    {
        group.MapGet("", ListCredentialsAsync, new RouteDoc("List credentials, with one entry for each credential and environment. Secret values are never returned")
        {
            ResponseType = typeof(Page<Credential>),
            QueryParameters = QueryParameterDoc.PagingParameters
        });
        group.MapGet(
            "/leases",
            ListLeasesAsync,
            new RouteDoc("List credential leases, newest first")
            {
                ResponseType = typeof(Page<CredentialLease>),
                QueryParameters =
                [
                    new("session_id", "Filter by run ID", Schema: QueryParameterDoc.IntegerSchema),
                    new("credential_id", "Filter by credential ID"),
                    new("gaps", "Set to true to list only leases that have not been confirmed as revoked", Schema: QueryParameterDoc.BooleanSchema),
                    .. QueryParameterDoc.PagingParameters,
                ],
            }
        );
    }

    private void MapCommandEndpoints(IEndpointRouteBuilder group)
    {
        group
            .MapPut(
                "/{id}",
                PutCredentialAsync,
                new RouteDoc("Save a credential. Send the value in the request body, or specify its Vault location in the query parameters")
                {
                    ResponseType = typeof(Credential),
                    BodyMediaTypes = ["application/octet-stream"],
                    QueryParameters =
                    [
                        new("scope", "The environment that the value applies to. Values for other environments are unchanged",
                            true, QueryParameterDoc.CreateEnumSchema(WireNames<TargetEnvironment>.All)),
                        new("capability", "A capability that a worker must have to use this credential"),
                        new("source", "Where the value is stored (default: local)", false,
                            QueryParameterDoc.CreateEnumSchema(WireNames<CredentialSource>.All)),
                        new("vault_mount", "Vault: mount path of the secrets engine, such as secret or database"),
                        new("vault_path", "Vault: secret path within the mount, or the database role"),
                        new("vault_field", "Vault KV: the field to read from the secret"),
                    ],
                    ErrorCodes = [ApiError.InsecureTransport, ApiError.VersionConflict, ApiError.CredentialStore],
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
        group
            .MapDelete(
                "/{id}",
                DeleteCredentialAsync,
                new RouteDoc("Delete a credential and its values")
                {
                    ResponseType = typeof(Credential),
                    QueryParameters = [new("scope", "Delete only the value for this environment", false,
                        QueryParameterDoc.CreateEnumSchema(WireNames<TargetEnvironment>.All))],
                    ErrorCodes = [ApiError.VersionConflict],
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
    }

    private Task ListCredentialsAsync(HttpContext context)
    {
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var credentials = directory.GetItems(actor.Tenant).Values.SelectMany(c => c).Where(c => environmentAuthorizer.CanRead(actor, c.Scope));
        return PaginationHelper.WritePageAsync(context, credentials, c => $"{c.CredentialId} {(int)c.Scope}");
    }

    private async Task ListLeasesAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var sessionId = query.GetInteger("session_id", null, 1, long.MaxValue);
        var (gapsOnly, credentialId) = (query.GetBoolean("gaps"), query.ReadText("credential_id"));
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.ValidateOrWriteProblemAsync()) return;
        var filter = new LeaseFilter(sessionId is { } number ? new SessionId(number) : null, gapsOnly, credentialId);
        await PaginationHelper.WritePageAsync(context, async () =>
        {
            var page = await ledger.ListLeasesAsync(
                AuthenticatedCaller.FromContext(context).Actor.Tenant, filter, limit, cursor, context.RequestAborted);
            var visible = await runs.FilterAsync(
                AuthenticatedCaller.FromContext(context).Actor, page.Items, lease => lease.SessionId, context.RequestAborted);
            return page with { Items = await environmentAuthorizer.FilterByReadableSessionAsync(context, visible, lease => lease.SessionId) };
        });
    }

    private async Task PutCredentialAsync(HttpContext context)
    {
        if (!await RequireSecureTransportAsync(context) || await ReadCredentialOrWriteProblemAsync(context) is not { } credential)
            return;
        SecretBuffer? value = null;
        try
        {
            if (credential.Source == CredentialSource.Local && (value = await SecretBodyReader.ReadSecretOrWriteProblemAsync(context)) is null)
                return;
            if (credential.Source != CredentialSource.Local && context.Request.ContentLength is > 0)
            {
                await ProblemResponseWriter.WriteValidationErrorAsync(context, "value", "must be empty for a credential that is stored in Vault");
                return;
            }

            await NamedResourceHelper.WriteEditResultAsync(
                context, await editor.PutCredentialAsync(NamedResourceHelper.GetAuthor(context), credential, value, context.RequestAborted));
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException)
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.CredentialStore, e.Message);
        }
        finally
        {
            value?.Wipe();
        }
    }

    // Returns the stored rows of the requested credential, limited to one environment if the request specifies a scope.
    private async Task<IReadOnlyList<Credential>> FindStoredCredentialsAsync(HttpContext context)
    {
        var id = NamedResourceHelper.GetResourceName(context);
        var stored = await editor.FindCredentialRowsAsync(
            AuthenticatedCaller.FromContext(context).Actor.Tenant, id, scope: null, context.RequestAborted);
        return context.Request.Query["scope"] is [{ } scope]
            ? [.. stored.Where(c => WireNames<TargetEnvironment>.GetName(c.Scope) == scope)]
            : stored;
    }

    private async Task DeleteCredentialAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var scope = query.GetEnum<TargetEnvironment>("scope");
        if (!await query.ValidateOrWriteProblemAsync()) return;
        var author = NamedResourceHelper.GetAuthor(context);
        var edit = await editor.RemoveCredentialAsync(author, NamedResourceHelper.GetResourceName(context), scope, context.RequestAborted);
        if (edit.Item is { } removed) await dependentRuns.WithdrawAsync(author, new(RemovedItem.CredentialKind, removed.CredentialId, scope));
        await NamedResourceHelper.WriteEditResultAsync(context, edit);
    }

    // Secrets must never cross the network in plaintext, so require TLS or a loopback connection. Returns false after writing an error
    // response.
    internal static async ValueTask<bool> RequireSecureTransportAsync(HttpContext context)
    {
        if (context.Request.IsHttps || context.Connection.RemoteIpAddress is not { } peer || IPAddress.IsLoopback(peer))
            return true;

        // A trial in containers is published on its machine's loopback address, which the container sees as its gateway.
        if (context.RequestServices.GetRequiredService<ApiSettings>() is { IsDevelopment: true, AllowRemoteDevelopmentTokens: true } settings
            && Uri.TryCreate(settings.PublicUrl, UriKind.Absolute, out var url) && url.IsLoopback)
            return true;
        await ProblemResponseWriter.WriteAsync(
            context, ApiError.InsecureTransport, "Credentials can be sent only over TLS or from the server's own machine.");
        return false;
    }

    private async Task<Credential?> ReadCredentialOrWriteProblemAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var id = NamedResourceHelper.GetResourceName(context);
        if (!Credential.IsValidId(id))
            query.Fail<string>("id",
                "must start with a letter or digit and contain only letters, digits, dots, "
                    + $"dashes and underscores (at most {Credential.MaxIdLength} characters)");
        var scope = query.GetEnum<TargetEnvironment>("scope");
        if (scope is null && context.Request.Query["scope"].Count == 0)
            query.Fail<string>("scope", "is required: " + WireNames<TargetEnvironment>.All);
        var source = query.GetEnum<CredentialSource>("source") ?? CredentialSource.Local;
        var credential = new Credential
        {
            Tenant = AuthenticatedCaller.FromContext(context).Actor.Tenant,
            CredentialId = id,
            Scope = scope ?? TargetEnvironment.Dev,
            Capability = ReadPathSafeParameter(query, "capability", required: false),
            Source = source,
            VaultMount = source == CredentialSource.Local
                ? RejectParameterIfPresent(query, "vault_mount")
                : ReadPathSafeParameter(query, "vault_mount", required: true),
            VaultPath = source == CredentialSource.Local
                ? RejectParameterIfPresent(query, "vault_path")
                : ReadPathSafeParameter(query, "vault_path", required: true),
            VaultField = source == CredentialSource.VaultKv
                ? ReadPathSafeParameter(query, "vault_field", required: true)
                : RejectParameterIfPresent(query, "vault_field"),
            UpdatedAt = time.GetUtcNow(),
            UpdatedBy = AuthenticatedCaller.FromContext(context).Actor.Subject,
        };
        return await query.ValidateOrWriteProblemAsync() ? credential : null;
    }

    private static string? RejectParameterIfPresent(QueryParameterReader query, string name) =>
        query.ReadText(name) is null ? null : query.Fail<string>(name, "is not supported for this credential source");

    // The value can become part of a Vault path. Reject anything that could escape the mount or alter the Vault request.
    private static string? ReadPathSafeParameter(QueryParameterReader query, string name, bool required)
    {
        var text = query.ReadText(name);
        if (text is null) return required ? query.Fail<string>(name, "is required for this credential source") : null;
        var isValid = text.Length is > 0 and <= MaxNameLength && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or '/')
            && text.Split('/').All(part => part.Length > 0 && part.Any(c => c != '.'));
        return isValid
            ? text
            : query.Fail<string>(
                name,
                "must contain only letters, digits, dots, dashes and underscores, "
                    + $"with single slashes between segments (at most {MaxNameLength} characters)"
            );
    }
}
