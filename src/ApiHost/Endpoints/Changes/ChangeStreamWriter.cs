using System.Buffers;
using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Changes;
using Cavra.Actors.Identity;
using Microsoft.AspNetCore.Authorization;

namespace Cavra.Actors.ApiHost.Endpoints.Changes;

/// <summary>
/// Writes server-sent events to one client until its token expires. Changes that accumulate while the client is slow are merged into one
/// event. Event IDs are timestamps, so the client can resume on any server.
/// </summary>
internal sealed class ChangeStreamWriter(
    HttpContext context, TokenValidator tokenValidator, IAuthorizationService authorization, EnvironmentAuthorizer environmentAuthorizer,
    RunAuthorizer access, TimeProvider time)
{
    // Proxies close connections that are idle for a minute. The caller's token and roles are also revalidated at this interval.
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan BatchDelay = TimeSpan.FromMilliseconds(200);

    // A client that accepts no data for this long is considered disconnected.
    private static readonly TimeSpan SendTimeout = TimeSpan.FromSeconds(60);
    private readonly ArrayBufferWriter<byte> _buffer = new(512);

    /// <summary>Streams pending changes until the caller is no longer authorized or the operation is canceled.</summary>
    /// <param name="tokenExpiresAt">When the caller's token expires.</param>
    /// <param name="isReset">Whether the first event tells the client to reload all data.</param>
    public async Task WriteEventsAsync(PendingChangeBuffer pending, DateTimeOffset tokenExpiresAt, bool isReset, CancellationToken cancellationToken)
    {
        await SendChangesAsync(pending.DequeueAll(), isReset, cancellationToken);
        var checkedAt = time.GetUtcNow();
        while (true)
        {
            var waitTime = checkedAt + HeartbeatInterval - time.GetUtcNow();
            if (tokenExpiresAt - time.GetUtcNow() is var untilExpiry && untilExpiry < waitTime) waitTime = untilExpiry;
            var isHeartbeatDue = waitTime <= TimeSpan.Zero || !await WaitForChangesAsync(pending, waitTime, cancellationToken);
            if (isHeartbeatDue)
            {
                var caller = await tokenValidator.FindCallerAsync(TokenAuthenticationHandler.ReadBearerToken(context.Request), cancellationToken);
                if (caller is null || !(await authorization.AuthorizeAsync(caller.ToPrincipal(), AccessPolicies.Read)).Succeeded) return;
                checkedAt = time.GetUtcNow();
                await WriteAndFlushAsync(":\n\n"u8.ToArray(), cancellationToken);
                continue;
            }

            await SendChangesAsync(pending.DequeueAll(), isReset: false, cancellationToken);
            await Task.Delay(BatchDelay, time, cancellationToken);
        }
    }

    private async Task<bool> WaitForChangesAsync(PendingChangeBuffer pending, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            await pending.WhenAvailable.WaitAsync(timeout, time, cancellationToken);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    // Only a run's ID is checked. Without an ID, a client reloads the list, which is filtered.
    private async ValueTask<ImmutableArray<Change>> HideOtherTeamsAsync(ImmutableArray<Change> changes, CancellationToken cancellationToken)
    {
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        if (!access.IsLimited(actor)) return changes;
        var visible = await access.FilterAsync(actor, changes, GetRun, cancellationToken);
        return [.. visible.Select(change => GetRun(change) is null ? change with { Id = null } : change)];

        static SessionId? GetRun(Change change) =>
            change.Type == ChangeTypes.Session && long.TryParse(change.Id, CultureInfo.InvariantCulture, out var id) ? new SessionId(id) : null;
    }

    private async Task SendChangesAsync(ImmutableArray<Change> changes, bool isReset, CancellationToken cancellationToken)
    {
        changes = await HideOtherTeamsAsync(changes, cancellationToken);
        // Changes carry no environment, so an environment-limited account receives only the IDs that its list endpoints also show.
        var isLimited = environmentAuthorizer.IsLimited(AuthenticatedCaller.FromContext(context).Actor);
        _buffer.ResetWrittenCount();
        _buffer.Write(
            Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"id: {time.GetUtcNow().ToUnixTimeMilliseconds()}\ndata: ")));
        using (var json = new Utf8JsonWriter(_buffer))
        {
            json.WriteStartObject();
            json.WriteBoolean("reset", isReset);
            json.WriteStartArray("changes");
            foreach (var change in changes)
            {
                json.WriteStartObject();
                json.WriteString("type", change.Type);
                if (change.Id is { } id && (!isLimited || change.Type is ChangeTypes.Session or "approval" or "runbook")) json.WriteString("id", id);
                json.WriteEndObject();
            }

            json.WriteEndArray();
            json.WriteEndObject();
        }

        _buffer.Write("\n\n"u8);
        await WriteAndFlushAsync(_buffer.WrittenMemory, cancellationToken);
    }

    private async Task WriteAndFlushAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        using var timeoutCts = new CancellationTokenSource(SendTimeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(timeoutCts.Token, cancellationToken);
        await context.Response.Body.WriteAsync(bytes, linkedCts.Token);
        await context.Response.Body.FlushAsync(linkedCts.Token);
    }
}
