using System.Buffers;
using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Changes;
using Microsoft.AspNetCore.Authorization;

namespace Cavra.Actors.ApiHost.Endpoints.Changes;

/// <summary>
/// Writes server-sent events to one client until its token expires. Changes that accumulate while the client is slow are merged into one
/// event. Event IDs are timestamps, so the client can resume on any server.
/// </summary>
internal sealed class ChangeStream(
    HttpContext context, TokenValidator tokens, IAuthorizationService authorization, EnvironmentScope scope, TimeProvider time)
{
    // Proxies close connections that are idle for a minute. The caller's token and roles are also revalidated at this interval.
    private static readonly TimeSpan Beat = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    // A client that accepts no data for this long is considered disconnected.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private readonly ArrayBufferWriter<byte> _buffer = new(512);

    /// <summary>Streams pending changes until the caller is no longer authorized or the operation is canceled.</summary>
    /// <param name="expires">When the caller's token expires.</param>
    /// <param name="isReset">Whether the first event tells the client to reload all data.</param>
    public async Task Write(PendingChanges pending, DateTimeOffset expires, bool isReset, CancellationToken cancellationToken)
    {
        await Send(pending.Take(), isReset, cancellationToken);
        var checkedAt = time.GetUtcNow();
        while (true)
        {
            var left = checkedAt + Beat - time.GetUtcNow();
            if (expires - time.GetUtcNow() is var token && token < left) left = token;
            var isQuiet = left <= TimeSpan.Zero || !await IsSome(pending, left, cancellationToken);
            if (isQuiet)
            {
                var caller = await tokens.FindCallerAsync(TokenAuthenticationHandler.ReadBearerToken(context.Request), cancellationToken);
                if (caller is null || !(await authorization.AuthorizeAsync(caller.ToPrincipal(), AccessPolicies.Read)).Succeeded) return;
                checkedAt = time.GetUtcNow();
                await Send(":\n\n"u8.ToArray(), cancellationToken);
                continue;
            }

            await Send(pending.Take(), isReset: false, cancellationToken);
            await Task.Delay(Pause, time, cancellationToken);
        }
    }

    private async Task<bool> IsSome(PendingChanges pending, TimeSpan wait, CancellationToken cancellationToken)
    {
        try
        {
            await pending.Some.WaitAsync(wait, time, cancellationToken);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    private Task Send(ImmutableArray<Change> changes, bool isReset, CancellationToken cancellationToken)
    {
        // Changes carry no environment, so an environment-limited account receives only the IDs that its list endpoints also show.
        var isLimited = scope.IsLimited(Caller.Of(context).Actor);
        _buffer.ResetWrittenCount();
        _buffer.Write(Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"id: {time.GetUtcNow().ToUnixTimeMilliseconds()}\ndata: ")));
        using (var json = new Utf8JsonWriter(_buffer))
        {
            json.WriteStartObject();
            json.WriteBoolean("reset", isReset);
            json.WriteStartArray("changes");
            foreach (var change in changes)
            {
                json.WriteStartObject();
                json.WriteString("type", change.Type);
                if (change.Id is { } id && (!isLimited || change.Type is ChangeTypes.Run or "approval" or "runbook")) json.WriteString("id", id);
                json.WriteEndObject();
            }

            json.WriteEndArray();
            json.WriteEndObject();
        }

        _buffer.Write("\n\n"u8);
        return Send(_buffer.WrittenMemory, cancellationToken);
    }

    private async Task Send(ReadOnlyMemory<byte> text, CancellationToken cancellationToken)
    {
        using var patience = new CancellationTokenSource(Patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellationToken);
        await context.Response.Body.WriteAsync(text, either.Token);
        await context.Response.Body.FlushAsync(either.Token);
    }
}
