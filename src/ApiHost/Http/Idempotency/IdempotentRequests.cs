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
internal sealed class IdempotentRequests(IIdempotencyStore store, ISessionReader sessions, OwnSession own, TimeProvider time)
{
    private const string ReplayedHeader = "Idempotent-Replayed";
    private static readonly TimeSpan WaitForFirst = TimeSpan.FromSeconds(10);
    private readonly ConcurrentDictionary<(string Tenant, string Key), InFlight> _inFlight = new();

    /// <summary>Runs the request handler, or replays the stored response if the idempotency key has already been used.</summary>
    /// <param name="lookFirst">
    /// Whether to check for a stored response before running the handler. If false, the store is checked only when the handler returns
    /// false.
    /// </param>
    /// <param name="first">
    /// The request handler. It returns true after writing a response, or false without writing one to have the store checked. If no
    /// response is stored, it is called again with the argument true and must then write its error response.
    /// </param>
    public async Task Run(HttpContext context, TenantId tenant, IdempotencyMark? mark, bool lookFirst, Func<bool, Task<bool>> first)
    {
        if (mark is null)
        {
            await first(true);
            return;
        }

        var mine = new InFlight(mark);
        while (true)
        {
            var running = _inFlight.GetOrAdd((tenant.Value, mark.Key), mine);
            if (running == mine) break;
            if (!running.IsSame(mark))
            {
                await Reused(context);
                return;
            }

            if (!await running.Wait(WaitForFirst, time, context.RequestAborted))
            {
                await ProblemAnswer.Write(context, ApiError.IdempotencyInProgress,
                    "An earlier request with this idempotency key is still in progress. Try again shortly.");
                return;
            }

            lookFirst = true;
        }

        try
        {
            if (lookFirst && await Replay(context, tenant, mark)) return;
            if (await first(false) || await Replay(context, tenant, mark)) return;
            await first(true);
        }
        finally
        {
            _inFlight.TryRemove((tenant.Value, mark.Key), out _);
            mine.End();
        }
    }

    /// <summary>Stores the response for later replay and then sends it. Use this for requests whose response is not a session.</summary>
    public async Task Answer(HttpContext context, TenantId tenant, IdempotencyMark? mark, int status, byte[] body)
    {
        if (mark is not null)
            await store.Keep(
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
        await Http.Answer.Bytes(context, status, "application/json", body);
    }

    // Returns true if a response was written: either the stored response, or an error because the key belongs to a different request.
    private async Task<bool> Replay(HttpContext context, TenantId tenant, IdempotencyMark mark)
    {
        var record = await store.Find(tenant, mark.Key, context.RequestAborted);
        if (record is null) return false;
        if (record.BodyDigest != mark.BodyDigest || record.Route != mark.Route)
        {
            await Reused(context);
            return true;
        }

        context.Response.Headers[ReplayedHeader] = "true";
        if (record.Location is not null) context.Response.Headers.Location = record.Location;
        if (record.Session is { } session)
        {
            var view = await sessions.ViewAt(tenant, session, record.EventId ?? 0, context.RequestAborted)
                ?? throw new InvalidOperationException(
                    $"an idempotency record refers to event {record.EventId} of run {session}, which does not exist");
            if (record.Status == StatusCodes.Status201Created) context.Response.Headers.Location = $"/api/v1/executions/{session}";
            await Http.Answer.Json(context, record.Status, await own.WithOutputs(view, context.RequestAborted));
        }
        else
        {
            await Http.Answer.Bytes(context, record.Status, "application/json", Encoding.UTF8.GetBytes(record.Body ?? "{}"));
        }

        return true;
    }

    private static Task Reused(HttpContext context) =>
        ProblemAnswer.Write(context, ApiError.IdempotencyKeyReused,
            "This idempotency key was already used for a different request. Use a new key for each new request.");

    private sealed class InFlight(IdempotencyMark mark)
    {
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsSame(IdempotencyMark other) => mark.BodyDigest == other.BodyDigest && mark.Route == other.Route;

        public void End() => _ended.TrySetResult();

        public async Task<bool> Wait(TimeSpan bound, TimeProvider time, CancellationToken cancellationToken)
        {
            try
            {
                await _ended.Task.WaitAsync(bound, time, cancellationToken);
                return true;
            }
            catch (TimeoutException)
            {
                return false;
            }
        }
    }
}
