using System.Net;
using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Credentials;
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
/// Endpoints for credential metadata, and the only endpoint that accepts a credential value (docs/guides/credentials.md). No endpoint ever
/// returns a value.
/// </summary>
internal sealed class CredentialRoutes(
    CredentialEditor editor,
    IRegistryDirectory<ImmutableArray<Credential>> directory,
    ICredentialLedger ledger,
    EnvironmentScope environments,
    TimeProvider time
)
{
    private const int MaxName = 200;

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/credentials").RequireAuthorization(AccessPolicies.Credentials);
        group.GuardVersions(async context => (await Stored(context)).Select(c => (long?)c.Version).Max());
        group.Get("", List, new RouteDoc("List credentials without their values, one row per environment") { Answer = typeof(Page<Credential>), Query = Field.Page });
        group.Get(
            "/leases",
            Leases,
            new RouteDoc("List credential leases, newest first")
            {
                Answer = typeof(Page<CredentialLease>),
                Query =
                [
                    new("session_id", "Filter by run ID", Schema: Field.Integer),
                    new("gaps", "Set to true to list only leases whose revocation is unconfirmed", Schema: Field.Boolean),
                    .. Field.Page,
                ],
            }
        );
        group
            .Put(
                "/{id}",
                Put,
                new RouteDoc("Save a credential. Send the value in the request body, or specify its Vault location in the query parameters")
                {
                    Answer = typeof(Credential),
                    BodyTypes = ["application/octet-stream"],
                    Query =
                    [
                        new("scope", "The environment that the value applies to. Values for other environments are unchanged",
                            true, Field.OneOf(WireNames<TargetEnvironment>.All)),
                        new("capability", "A capability that the worker must have"),
                        new("source", "Where the value is stored (default: local)", false, Field.OneOf(WireNames<CredentialSource>.All)),
                        new("vault_mount", "Vault: mount path of the secrets engine, such as secret or database"),
                        new("vault_path", "Vault: secret path within the mount, or the database role"),
                        new("vault_field", "Vault KV: the field to read from the secret"),
                    ],
                    Codes = [ApiError.InsecureTransport, ApiError.VersionConflict, ApiError.CredentialStore],
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
        group
            .Delete(
                "/{id}",
                Remove,
                new RouteDoc("Delete a credential and its values")
                {
                    Answer = typeof(Credential),
                    Query = [new("scope", "Delete only the value for this environment", false, Field.OneOf(WireNames<TargetEnvironment>.All))],
                    Codes = [ApiError.VersionConflict],
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
    }

    private Task List(HttpContext context)
    {
        var actor = Caller.Of(context).Actor;
        var credentials = directory.Of(actor.Tenant).Values.SelectMany(c => c).Where(c => environments.CanRead(actor, c.Scope));
        return Paging.Answer(context, credentials, c => $"{c.CredentialId} {(int)c.Scope}");
    }

    private async Task Leases(HttpContext context)
    {
        var query = new Query(context);
        var session = query.Number("session_id", null, 1, long.MaxValue);
        var gaps = query.Flag("gaps");
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.IsGood()) return;
        var filter = new LeaseFilter(session is { } number ? new SessionId(number) : null, gaps);
        await Paging.Answer(context, async () =>
        {
            var page = await ledger.List(Caller.Of(context).Actor.Tenant, filter, limit, cursor, context.RequestAborted);
            return page with { Items = await environments.FilterByRunAsync(context, page.Items, lease => lease.SessionId) };
        });
    }

    private async Task Put(HttpContext context)
    {
        if (!await IsPrivate(context) || await Asked(context) is not { } asked) return;
        SecretBuffer? value = null;
        try
        {
            if (asked.Source == CredentialSource.Local && (value = await SecretBody.Read(context)) is null) return;
            if (asked.Source != CredentialSource.Local && context.Request.ContentLength is > 0)
            {
                await ProblemAnswer.Invalid(context, "value", "must be empty for a credential that is stored in Vault");
                return;
            }

            await Named.Write(context, await editor.PutAsync(Named.AuthorOf(context), asked, value, context.RequestAborted));
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException)
        {
            await ProblemAnswer.Write(context, ApiError.CredentialStore, e.Message);
        }
        finally
        {
            value?.Wipe();
        }
    }

    // Returns the stored rows of the requested credential, limited to one environment if the request specifies a scope.
    private async Task<IReadOnlyList<Credential>> Stored(HttpContext context)
    {
        var id = Named.NameOf(context);
        var stored = await editor.FindAsync(Caller.Of(context).Actor.Tenant, id, scope: null, context.RequestAborted);
        return context.Request.Query["scope"] is [{ } scope] ? [.. stored.Where(c => WireNames<TargetEnvironment>.Name(c.Scope) == scope)] : stored;
    }

    private async Task Remove(HttpContext context)
    {
        var query = new Query(context);
        var scope = query.OneOf<TargetEnvironment>("scope");
        if (!await query.IsGood()) return;
        await Named.Write(context, await editor.RemoveAsync(Named.AuthorOf(context), Named.NameOf(context), scope, context.RequestAborted));
    }

    // Secrets must never cross the network in plaintext, so require TLS or a loopback connection. Returns false after writing an error
    // response.
    internal static async ValueTask<bool> IsPrivate(HttpContext context)
    {
        if (context.Request.IsHttps || context.Connection.RemoteIpAddress is not { } peer || IPAddress.IsLoopback(peer)) return true;
        await ProblemAnswer.Write(context, ApiError.InsecureTransport, "Credentials can be sent only over TLS or from the server's own machine.");
        return false;
    }

    private async Task<Credential?> Asked(HttpContext context)
    {
        var query = new Query(context);
        var id = Named.NameOf(context);
        if (!Credential.IsId(id))
            query.Fail<string>("id",
                "must start with a letter or digit and contain only letters, digits, dots, "
                    + $"dashes and underscores (at most {Credential.MaxId} characters)");
        var scope = query.OneOf<TargetEnvironment>("scope");
        if (scope is null && context.Request.Query["scope"].Count == 0)
            query.Fail<string>("scope", "is required: " + WireNames<TargetEnvironment>.All);
        var source = query.OneOf<CredentialSource>("source") ?? CredentialSource.Local;
        var made = new Credential
        {
            Tenant = Caller.Of(context).Actor.Tenant,
            CredentialId = id,
            Scope = scope ?? TargetEnvironment.Dev,
            Capability = Name(query, "capability", required: false),
            Source = source,
            VaultMount = source == CredentialSource.Local ? Absent(query, "vault_mount") : Name(query, "vault_mount", required: true),
            VaultPath = source == CredentialSource.Local ? Absent(query, "vault_path") : Name(query, "vault_path", required: true),
            VaultField = source == CredentialSource.VaultKv ? Name(query, "vault_field", required: true) : Absent(query, "vault_field"),
            UpdatedAt = time.GetUtcNow(),
            UpdatedBy = Caller.Of(context).Actor.Subject,
        };
        return await query.IsGood() ? made : null;
    }

    private static string? Absent(Query query, string name) =>
        query.Text(name) is null ? null : query.Fail<string>(name, "is not supported for this credential source");

    // The value can become part of a Vault path. Reject anything that could escape the mount or alter the Vault request.
    private static string? Name(Query query, string name, bool required)
    {
        var text = query.Text(name);
        if (text is null) return required ? query.Fail<string>(name, "is required for this credential source") : null;
        var good = text.Length is > 0 and <= MaxName && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or '/')
            && text.Split('/').All(part => part.Length > 0 && part.Any(c => c != '.'));
        return good
            ? text
            : query.Fail<string>(
                name,
                "must contain only letters, digits, dots, dashes and underscores, "
                    + $"with single slashes between segments (at most {MaxName} characters)"
            );
    }
}
