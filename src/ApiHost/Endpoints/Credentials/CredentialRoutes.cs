using System.Net;
using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Credentials;

/// <summary>Credentials' metadata, and the one way in for a value (docs/guides/credentials.md). No route answers with a value.</summary>
internal sealed class CredentialRoutes(
    ICredentialStore store,
    IRegistryDirectory<ImmutableArray<Credential>> directory,
    ICredentialLedger ledger,
    SealedValues values,
    EnvironmentScope environments,
    TimeProvider time
) : IDisposable
{
    private const int MaxName = 200;
    private readonly SemaphoreSlim _writing = new(1, 1);

    /// <summary>Maps the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/credentials").WithMetadata(Access.Credentials);
        group.GuardVersions(async context => (await Stored(context)).Select(c => (long?)c.Version).Max());
        group.Get("", List, new RouteDoc("The tenant's credentials: a row for each environment, without values") { Answer = typeof(Page<Credential>), Query = Field.Page });
        group.Get(
            "/leases",
            Leases,
            new RouteDoc("The ledger: who held which credential when, newest first")
            {
                Answer = typeof(Page<CredentialLease>),
                Query =
                [
                    new("session_id", "Of one session", Schema: Field.Integer),
                    new("gaps", "true: only leases whose end is not proven", Schema: Field.Boolean),
                    .. Field.Page,
                ],
            }
        );
        group
            .Put(
                "/{id}",
                Put,
                new RouteDoc("Store a credential: the body is its value, or the query says where Vault has it")
                {
                    Answer = typeof(Credential),
                    BodyTypes = ["application/octet-stream"],
                    Query =
                    [
                        new("scope", "The environment that the value is for; others keep theirs", true, Field.OneOf(WireNames<TargetEnvironment>.All)),
                        new("capability", "A capability that the worker must have"),
                        new("source", "Where the value is; local when absent", false, Field.OneOf(WireNames<CredentialSource>.All)),
                        new("vault_mount", "Vault: the engine's mount, e.g. secret, database"),
                        new("vault_path", "Vault: path below the mount, or the database role"),
                        new("vault_field", "Vault KV: the field of the secret"),
                    ],
                    Codes = ["insecure_transport", "version_conflict", "credential_store"],
                }
            )
            .WithMetadata(Access.Admin);
        group
            .Delete(
                "/{id}",
                Remove,
                new RouteDoc("Remove a credential and its values")
                {
                    Answer = typeof(Credential),
                    Query = [new("scope", "Only the value for this environment", false, Field.OneOf(WireNames<TargetEnvironment>.All))],
                    Codes = ["version_conflict"],
                }
            )
            .WithMetadata(Access.Admin);
    }

    /// <inheritdoc/>
    public void Dispose() => _writing.Dispose();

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
                await ProblemAnswer.Invalid(context, "value", "is not taken for a credential whose value is in Vault");
                return;
            }

            await Store(context, asked, value);
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException)
        {
            await ProblemAnswer.Write(context, "credential_store", e.Message);
        }
        finally
        {
            value?.Wipe();
        }
    }

    private async Task Store(HttpContext context, Credential asked, SecretBuffer? value)
    {
        // One at a time, so that two requests at this host get a version each.
        await _writing.WaitAsync(context.RequestAborted);
        try
        {
            var before = await Stored(context) is [var stored] ? stored : null;
            if (!await IsSeen(context, before?.Version ?? 0)) return;
            var next = asked with { Version = Math.Max((before?.Version ?? 0) + 1, asked.UpdatedAt.ToUnixTimeMilliseconds()) };
            // The value first: a row without its value would be a credential that no step can have.
            var isPut = value is null || await values.Put(NameOf(next), value.Memory);
            if (!isPut || !await store.Save(next, before?.Version ?? 0, Audit(context, "credential.put", next)))
            {
                // Another request stored a higher version meanwhile.
                if (value is not null && isPut) await values.Remove(NameOf(next));
                await Changed(context);
                return;
            }

            await values.Remove(NameOf(value is null ? next : next with { Version = next.Version - 1 }));
            await directory.Refresh(CancellationToken.None);
            await Answer.Json(context, before is null ? StatusCodes.Status201Created : StatusCodes.Status200OK, next);
        }
        finally
        {
            _writing.Release();
        }
    }

    // If-Match named a version of a moment ago.
    private static async ValueTask<bool> IsSeen(HttpContext context, long version)
    {
        if (IfMatch.Version(context) is not { } seen || seen == version) return true;
        await Changed(context);
        return false;
    }

    private static Task Changed(HttpContext context) => ProblemAnswer.Write(
        context, "version_conflict", $"The credential {Named.NameOf(context)} was changed at the same moment; look and try again.");

    // The stored rows that a request is about: of one environment when it names one.
    private async Task<IReadOnlyList<Credential>> Stored(HttpContext context)
    {
        var id = Named.NameOf(context);
        var stored = await store.Find(Caller.Of(context).Actor.Tenant, id, context.RequestAborted);
        return context.Request.Query["scope"] is [{ } scope] ? [.. stored.Where(c => WireNames<TargetEnvironment>.Name(c.Scope) == scope)] : stored;
    }

    private async Task Remove(HttpContext context)
    {
        var query = new Query(context);
        query.OneOf<TargetEnvironment>("scope");
        if (!await query.IsGood()) return;
        await _writing.WaitAsync(context.RequestAborted);
        try
        {
            var named = await Stored(context);
            if (named.Count == 0)
            {
                await Named.Missing(context, "thing");
                return;
            }

            if (!await IsSeen(context, named.Max(c => c.Version))) return;

            foreach (var known in named)
            {
                if (!await store.Remove(known, Audit(context, "credential.remove", known)))
                {
                    await Changed(context);
                    return;
                }

                await values.Remove(NameOf(known));
            }

            await directory.Refresh(CancellationToken.None);
            await Answer.Json(context, StatusCodes.Status200OK, named.MaxBy(c => c.Version));
        }
        finally
        {
            _writing.Release();
        }
    }

    // A value never travels in clear: TLS, or this machine's own loopback.
    internal static async ValueTask<bool> IsPrivate(HttpContext context)
    {
        if (context.Request.IsHttps || context.Connection.RemoteIpAddress is not { } peer || IPAddress.IsLoopback(peer)) return true;
        await ProblemAnswer.Write(context, "insecure_transport", "A credential is taken over TLS or from this machine only.");
        return false;
    }

    private async Task<Credential?> Asked(HttpContext context)
    {
        var query = new Query(context);
        var id = Named.NameOf(context);
        if (!Credential.IsId(id))
            query.Fail<string>("id", $"must be a letter or digit, then letters, digits, dot, dash or underscore, at most {Credential.MaxId}");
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
        query.Text(name) is null ? null : query.Fail<string>(name, "does not belong to this source");

    // Parts of a Vault path: nothing that would leave the mount or change the request.
    private static string? Name(Query query, string name, bool required)
    {
        var text = query.Text(name);
        if (text is null) return required ? query.Fail<string>(name, "is required for this source") : null;
        var good = text.Length is > 0 and <= MaxName && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or '/')
            && text.Split('/').All(part => part.Length > 0 && part.Any(c => c != '.'));
        return good
            ? text
            : query.Fail<string>(
                name,
                $"must be letters, digits, dots, dashes, underscores, with single slashes between parts, at most {MaxName} characters"
            );
    }

    private AuditEntry Audit(HttpContext context, string action, Credential credential)
    {
        var actor = Caller.ActorOf(context);
        var detail = FormattableString.Invariant(
            $"version {credential.Version}, scope {credential.Scope}, source {credential.Source}, capability {credential.Capability ?? "none"}"
        );
        return new(
            time.GetUtcNow(),
            actor.Subject,
            credential.Tenant,
            action,
            credential.CredentialId,
            "ok",
            actor.Ip,
            RequestTrace.Of(context).TraceId,
            detail
        );
    }

    private static SealedName NameOf(Credential credential) =>
        SealedName.OfCredential(
            credential.Tenant.Value,
            credential.CredentialId,
            WireNames<TargetEnvironment>.Name(credential.Scope),
            credential.Version
        );
}
