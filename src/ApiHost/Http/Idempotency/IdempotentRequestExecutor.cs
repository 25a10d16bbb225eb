using System.Collections.Concurrent;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http.Idempotency;

/// <summary>
/// Deduplicates POST requests by idempotency key. If identical requests reach this server concurrently, one runs and the others wait up to
/// ten seconds for it. Across servers and restarts, the stored idempotency record detects duplicates.
/// </summary>
internal sealed class IdempotentRequestExecutor(
    IIdempotencyStore store, ISessionReader sessions, RequestSessionResolver sessionResolver, TimeProvider time)
{
    private const string ReplayedHeader = "Idempotent-Replayed";
    private static readonly TimeSpan InFlightWaitTimeout = TimeSpan.FromSeconds(10);
    private readonly ConcurrentDictionary<(string Tenant, string Key), InFlightRequest> _inFlight = new();

    /// <summary>Replays the response to an earlier request with the same key, or else runs the handler and stores its successful response.</summary>
    public async Task<ApiResult<T>> ExecuteAsync<T>(HttpContext context, Func<Task<ApiResult<T>>> handler)
        where T : class
    {
        var caller = ApiCaller.From(context);
        if (caller.Idempotency is not { } mark) return await handler();
        var result = ApiResult<T>.ProblemWritten;
        await ExecuteOrReplayAsync(context, caller.Tenant, mark, checkStoreFirst: true, async _ =>
        {
            result = await handler();
            if (result is { Refusal: null, Body: { } body })
                await StoreResponseAsync(context, caller.Tenant, mark, result.GetStatus(context), ApiResponseWriter.SerializeToUtf8Bytes(body));
            return true;
        });
        return result;
    }

    /// <summary>Runs the request handler, or replays the stored response if the idempotency key has already been used.</summary>
    /// <param name="checkStoreFirst">
    /// Whether to check for a stored response before running the handler. If false, the store is checked only when the handler returns
    /// false.
    /// </param>
    /// <param name="handler">
    /// The request handler. It returns true after writing a response, or false without writing one to have the store checked. If no
    /// response is stored, it is called again with the argument true and must then write its error response.
    /// </param>
    public async Task ExecuteOrReplayAsync(
        HttpContext context, TenantId tenant, IdempotencyMark? mark, bool checkStoreFirst, Func<bool, Task<bool>> handler)
    {
        if (mark is null)
        {
            await handler(true);
            return;
        }

        var current = new InFlightRequest(mark);
        while (true)
        {
            var inFlight = _inFlight.GetOrAdd((tenant.Value, mark.Key), current);
            if (inFlight == current) break;
            if (!inFlight.IsSameRequest(mark))
            {
                await WriteKeyReusedProblemAsync(context);
                return;
            }

            if (!await inFlight.TryWaitForCompletionAsync(InFlightWaitTimeout, time, context.RequestAborted))
            {
                await ProblemResponseWriter.WriteAsync(context, ApiError.IdempotencyInProgress,
                    "An earlier request with this idempotency key is still in progress. Try again shortly.");
                return;
            }

            checkStoreFirst = true;
        }

        try
        {
            if (checkStoreFirst && await TryReplayResponseAsync(context, tenant, mark)) return;
            if (await handler(false) || await TryReplayResponseAsync(context, tenant, mark)) return;
            await handler(true);
        }
        finally
        {
            _inFlight.TryRemove((tenant.Value, mark.Key), out _);
            current.MarkCompleted();
        }
    }

    /// <summary>Stores the response that a typed handler is about to return, for later replay.</summary>
    public async Task StoreResponseAsync(HttpContext context, TenantId tenant, IdempotencyMark? mark, int status, byte[] body)
    {
        if (mark is not null)
            await store.TryAddAsync(
                tenant,
                new IdempotencyRecord(
                    mark.Key,
                    mark.Route,
                    mark.BodyDigest,
                    status,
                    null,
                    null,
                    Encoding.UTF8.GetString(body),
                    context.Response.Headers.Location
                ),
                context.RequestAborted
            );
    }

    // Returns true if a response was written: either the stored response, or an error because the key belongs to a different request.
    private async Task<bool> TryReplayResponseAsync(HttpContext context, TenantId tenant, IdempotencyMark mark)
    {
        var record = await store.FindByKeyAsync(tenant, mark.Key, context.RequestAborted);
        if (record is null) return false;
        if (record.BodyDigest != mark.BodyDigest || record.Route != mark.Route)
        {
            await WriteKeyReusedProblemAsync(context);
            return true;
        }

        context.Response.Headers[ReplayedHeader] = "true";
        if (record.Location is not null) context.Response.Headers.Location = record.Location;
        if (record.Session is { } sessionId)
        {
            var view = (ViewParameter.IsBrief(context)
                ? (await sessions.LoadSnapshotAsync(tenant, sessionId, record.EventId ?? 0, context.RequestAborted))?.BuildBriefView()
                : await sessions.GetViewAtEventAsync(tenant, sessionId, record.EventId ?? 0, context.RequestAborted))
                ?? throw new InvalidOperationException(
                    $"an idempotency record refers to event {record.EventId} of run {sessionId}, which does not exist");
            if (record.Status == StatusCodes.Status201Created) context.Response.Headers.Location = $"/api/v1/executions/{sessionId}";
            await Http.ApiResponseWriter.WriteJsonAsync(
                context, record.Status, await sessionResolver.AddOutputTailsAsync(context, view));
        }
        else
        {
            await Http.ApiResponseWriter.WriteBytesAsync(context, record.Status, "application/json", Encoding.UTF8.GetBytes(record.Body ?? "{}"));
        }

        return true;
    }

    private static Task WriteKeyReusedProblemAsync(HttpContext context) =>
        ProblemResponseWriter.WriteAsync(context, ApiError.IdempotencyKeyReused,
            "This idempotency key was already used for a different request. Use a new key for each new request.");

    private sealed class InFlightRequest(IdempotencyMark mark)
    {
        private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsSameRequest(IdempotencyMark other) => mark.BodyDigest == other.BodyDigest && mark.Route == other.Route;

        public void MarkCompleted() => _completion.TrySetResult();

        public async Task<bool> TryWaitForCompletionAsync(TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
        {
            try
            {
                await _completion.Task.WaitAsync(timeout, time, cancellationToken);
                return true;
            }
            catch (TimeoutException)
            {
                return false;
            }
        }
    }
}
