using Cavra.Actors.Redaction;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Pods;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;
using Cavra.Actors.WorkerAgent.Kubernetes.Secrets;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

/// <summary>Handles the API requests of one step: checks each against the step's plan and forwards it with the cluster's credential.</summary>
/// <param name="redactor">Receives the values of the Secrets that the step reads or writes.</param>
/// <param name="approvedChanges">The only changes that the step can make, or null if it has no automatic preview.</param>
/// <param name="preview">Records a preview. By default, one is created if the mode needs it.</param>
internal sealed class KubernetesProxy(
    KubernetesSession session,
    KubernetesAccessMode mode,
    Redactor redactor,
    IKubernetesMutationInterceptor? interceptor,
    IEnumerable<PreviewedChange>? approvedChanges,
    KubernetesPreviewRecorder? preview = null) : IDisposable
{
    private const string WaitProblem =
        "the command waits for a change to take effect, but previews do not apply changes. Move the wait to a separate step";

    /// <summary>How long a mutating request can continue after its step has ended. Its outcome is then unknown.</summary>
    private static readonly TimeSpan MutationGraceTimeout = TimeSpan.FromSeconds(30);

    // All other headers are dropped, including Authorization and Audit-ID.
    private static readonly string[] ForwardedHeaders = ["Accept", "Accept-Encoding", "If-None-Match"];

    private static readonly string[] UpgradeHeaders =
        ["Connection", "Upgrade", "Sec-WebSocket-Key", "Sec-WebSocket-Version", "Sec-WebSocket-Protocol", "X-Stream-Protocol-Version"];

    private readonly KubernetesAccessRules _rules = new(session.Cluster, mode);
    private readonly KubernetesApiInspector _inspector = new(session.Client);
    private readonly ApprovedChangeGuard? _guard = approvedChanges is null ? null : new(approvedChanges, session.Client, new(session.Client));
    private readonly SecretTrafficFilter _secrets = new(session, redactor);
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _graceExpired = new();

    // Requests that are held in memory are handled one at a time. This bounds the memory, and it orders the changes for a rollback.
    private readonly SemaphoreSlim _bufferedRequestLock = new(1, 1);

    /// <summary>Collects the changes of a preview. Null in the other modes.</summary>
    internal KubernetesPreviewRecorder? Preview { get; } =
        mode == KubernetesAccessMode.Preview ? preview ?? new(session.Client, session.Cluster) : null;

    /// <summary>The paths of objects that must not be deleted. The client is told that they are gone.</summary>
    internal ImmutableArray<string> KeptPaths { get; init; } = [];

    /// <summary>The last request that the cluster has answered with 403, for its RBAC rules or an admission policy.</summary>
    internal KubernetesRequestInfo? ForbiddenRequest { get; private set; }

    /// <summary>
    /// The reason why a preview could not include one of the command's changes, or why a step went beyond its approved preview. Null if
    /// neither happened.
    /// </summary>
    internal string? RefusedChange { get; set; }

    /// <summary>Whether a request failed for a reason other than an object that is missing or already exists.</summary>
    internal bool HasFailedRequest { get; private set; }

    /// <summary>Whether the step's output is hidden, because a command in a pod prints a secret that cannot be masked.</summary>
    internal bool HasUnknownPodSecret { get; private set; }

    public void Dispose()
    {
        _stopping.Dispose();
        _graceExpired.Dispose();
        _bufferedRequestLock.Dispose();
    }

    /// <summary>Ends all streams and accepts no more requests. Completes when no mutating request is in progress.</summary>
    internal async Task StopAsync()
    {
        await _stopping.CancelAsync();
        _graceExpired.CancelAfter(MutationGraceTimeout);
        await _bufferedRequestLock.WaitAsync(CancellationToken.None);
    }

    internal async Task HandleAsync(HttpContext context)
    {
        using var canceled = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, _stopping.Token);
        KubernetesRequestInfo? info = null;
        try
        {
            info = KubernetesRequestParser.Parse(context.Request.Method, context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget);
            CheckHeaders(context, info);
            Preview?.Footprint.Add(info);
            await ForwardAsync(context, info, canceled.Token);
        }
        catch (Exception error) when (error is KubernetesRefusalException or KubernetesConnectionException && !context.Response.HasStarted)
        {
            var (statusCode, message) = error is KubernetesRefusalException refusal
                ? (refusal.StatusCode, $"Cavra refused this request: {error.Message}")
                : (StatusCodes.Status503ServiceUnavailable, $"cluster {session.Cluster.Name}: {error.Message}");
            session.LastProblem = redactor.MaskText(message);
            HasFailedRequest = true;
            if ((Preview is not null && info?.IsMutating != false) || error == _guard?.FirstRefusal)
                RefusedChange = session.LastProblem;
            await KubernetesResponseWriter.WriteAsync(context, KubernetesResponse.FromError(statusCode, message));
        }
        catch (Exception error) when (error is IOException or HttpRequestException or OperationCanceledException)
        {
            if (!canceled.IsCancellationRequested)
            {
                session.LastProblem = $"cluster {session.Cluster.Name}: the API server's response ended early: {error.Message}";
                HasFailedRequest = true;
            }

            // Reset the connection, so that the client cannot take a partial response for a complete one.
            context.Abort();
        }
        catch (Exception error) when (Preview is not null && info?.IsMutating == true)
        {
            // Kestrel answers with status 500. The message is left out because it could quote a Secret.
            RefusedChange = $"the worker could not generate a preview of '{info}' ({error.GetType().Name})";
            throw;
        }
    }

    private static bool IsFailure(int statusCode) => statusCode is >= 400 and not (StatusCodes.Status404NotFound or StatusCodes.Status409Conflict);

    private static void CheckHeaders(HttpContext context, KubernetesRequestInfo info)
    {
        var headers = context.Request.Headers;
        if (headers.Keys.Any(name => name.StartsWith("Impersonate-", StringComparison.OrdinalIgnoreCase)))
            throw new KubernetesRefusalException("a step cannot impersonate a user or group. Remove the --as, --as-group and --as-uid options");
        if (headers.ContainsKey("Upgrade") && !(info.IsConnect && context.Features.GetRequiredFeature<IHttpUpgradeFeature>().IsUpgradableRequest))
            throw KubernetesRefusalException.ForBadRequest("only exec, attach, portforward and proxy requests can upgrade the connection");
        if (headers.ContainsKey("Content-Encoding") || headers.ContentType.Count > 1)
            throw new KubernetesRefusalException("a request body must have one content type and must not be compressed", 415);
    }

    private static async Task<KubernetesRequest> ReadBodyAsync(HttpContext context, KubernetesRequestInfo info, CancellationToken cancellationToken)
    {
        using var body = new MemoryStream();
        try
        {
            await context.Request.Body.CopyToAsync(body, cancellationToken);
        }
        catch (BadHttpRequestException error) when (error.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            throw new KubernetesRefusalException($"the request body is larger than {KubernetesProxyServer.MaxRequestBodyBytes >> 20} MiB", error.StatusCode);
        }

        var content = body.GetBuffer().AsMemory(0, (int)body.Length);
        return new(info, context.Request.ContentType, content) { UserAgent = context.Request.Headers.UserAgent };
    }

    /// <summary>Removes the formats that the proxy cannot read from the client's Accept header. Every client can read JSON.</summary>
    private static string SelectJsonFormats(HttpContext context) => string.Join(',', context.Request.Headers.Accept.ToString()
        .Split(',', StringSplitOptions.TrimEntries).Where(type => type.StartsWith("application/json;", StringComparison.Ordinal))
        .Append(DryRunEnforcer.JsonType));

    private async Task ForwardAsync(HttpContext context, KubernetesRequestInfo info, CancellationToken cancellationToken)
    {
        if (info.IsConnect)
        {
            await ConnectAsync(context, info, cancellationToken);
        }
        else if (Preview?.HandlesWatch(info) == true)
        {
            await AuthorizeAsync(info with { Verb = "list" }, cancellationToken);
            // After this error, clients send a list request, which shows the preview's objects.
            await (info.GetParameter("sendInitialEvents") is null ? HoldWatchAsync(context, cancellationToken)
                : KubernetesResponseWriter.WriteAsync(context, KubernetesResponse.FromError(422, "sendInitialEvents is not supported in a preview")));
        }
        else if (info.IsMutating || info.IsSelfReview || (info is { IsSecret: true, Verb: not "watch" }) || Preview?.HandlesRead(info) == true)
        {
            var response = await SendBufferedAsync(context, info, cancellationToken);
            HasFailedRequest |= IsFailure(response.StatusCode);
            if (response.StatusCode == StatusCodes.Status403Forbidden && !info.IsSelfReview)
                ForbiddenRequest = info;
            // A missing object is often expected, for example by `kubectl apply`.
            if (response.StatusCode >= 400 && (info.IsMutating || response.StatusCode != StatusCodes.Status404NotFound))
                session.LastProblem = redactor.MaskText($"the API server rejected '{info}': {response.GetErrorMessage()}");
            await KubernetesResponseWriter.WriteAsync(context, response);
        }
        else
        {
            await StreamAsync(context, await AuthorizeAsync(info, cancellationToken), cancellationToken);
        }
    }

    private Task HoldWatchAsync(HttpContext context, CancellationToken cancellationToken)
    {
        session.LastProblem = WaitProblem;
        return KubernetesResponseWriter.HoldWatchAsync(context, cancellationToken);
    }

    private async Task StreamAsync(HttpContext context, KubernetesRequestInfo info, CancellationToken cancellationToken)
    {
        if (info.Verb == "watch" && Preview?.Report.HasChanges == true)
            session.LastProblem = WaitProblem;
        // The events about Secrets are filtered line by line.
        var request = new KubernetesRequest(info.IsSecret ? info.WithParameter("pretty", "false") : info)
        {
            UserAgent = context.Request.Headers.UserAgent,
            Accept = SelectJsonFormats(context),
        };
        using var response = await OpenStreamAsync(context, request, ForwardedHeaders, cancellationToken);
        await KubernetesResponseWriter.RelayAsync(
            context, response, info.IsSecret ? line => _secrets.FilterEvent(request, line, cancellationToken) : null, cancellationToken);
    }

    private async Task<KubernetesRequestInfo> AuthorizeAsync(KubernetesRequestInfo info, CancellationToken cancellationToken)
    {
        info = _rules.Authorize(info);
        session.OwnCredential.CheckTokenRequest(info);
        if (_rules.RequiresClusterScope(info) && !await _inspector.IsClusterScopedAsync(info, cancellationToken))
            throw new KubernetesRefusalException(_rules.DescribeAllNamespacesRefusal(info));
        if (info is { IsMutating: true, IsDryRun: true } && Preview?.IsForNewType(info) != true)
            await _inspector.EnsureDryRunIsHonoredAsync(info, cancellationToken);
        return info;
    }

    private async Task<KubernetesResponse> SendBufferedAsync(HttpContext context, KubernetesRequestInfo info, CancellationToken cancellationToken)
    {
        await _bufferedRequestLock.WaitAsync(cancellationToken);
        try
        {
            var request = await ReadBodyAsync(context, info, cancellationToken);
            request = info.IsMutating ? DryRunEnforcer.Normalize(request, force: mode == KubernetesAccessMode.Preview)
                : request with { Accept = SelectJsonFormats(context) };
            request = request with { Info = await AuthorizeAsync(request.Info, cancellationToken) };
            if (info is { IsSecret: true, IsMutating: true })
                await _secrets.InspectRequestAsync(request, cancellationToken);
            var response = await SendAuthorizedAsync(request, cancellationToken);
            if (info.Subresource == "token")
                _secrets.ObserveToken(response);
            return info.IsSecret ? _secrets.FilterResponse(request, response, cancellationToken) : response;
        }
        finally
        {
            _bufferedRequestLock.Release();
        }
    }

    private Task<KubernetesResponse> SendAuthorizedAsync(KubernetesRequest request, CancellationToken cancellationToken)
    {
        var info = request.Info;
        if (info.Verb == "delete" && KeptPaths.Contains(info.ObjectPath!))
            return Task.FromResult(KubernetesResponse.FromError(404, $"{info.QualifiedResource} \"{info.Name}\" not found"));
        if (Preview is not null && !info.IsSelfReview)
            return info.IsMutating ? Preview.RecordDryRunAsync(request, cancellationToken) : Preview.ReadAsync(request, cancellationToken);
        if (!info.IsMutating || info.IsDryRun)
            return session.Client.SendAsync(request, cancellationToken);
        return _guard?.SendAsync(request, SendChangeAsync, cancellationToken) ?? SendChangeAsync(request);

        Task<KubernetesResponse> SendChangeAsync(KubernetesRequest change)
        {
            // Finish a change even if the client disconnects, so that its outcome is known.
            cancellationToken.ThrowIfCancellationRequested();
            return interceptor?.InterceptAsync(change, session.Client, _graceExpired.Token) ?? session.Client.SendAsync(change, _graceExpired.Token);
        }
    }

    private async Task ConnectAsync(HttpContext context, KubernetesRequestInfo info, CancellationToken cancellationToken)
    {
        info = await AuthorizeAsync(info, cancellationToken);
        if (_guard is not null)
            throw _guard.Refuse(info);
        interceptor?.CheckConnect(info);
        var entersPod = info is { Resource: "pods", Subresource: "exec" or "attach", ObjectPath: not null };
        if (entersPod && !await new PodSecretObserver(session.Client, redactor, info).TryObserveAsync(cancellationToken))
        {
            HasUnknownPodSecret = true;
            redactor.MaskEverything();
        }

        HttpResponseMessage response;
        await _bufferedRequestLock.WaitAsync(cancellationToken);
        try
        {
            var isUpgrade = context.Request.Headers.ContainsKey("Upgrade");
            var request = isUpgrade
                ? new(info) { UserAgent = context.Request.Headers.UserAgent } : await ReadBodyAsync(context, info, cancellationToken);
            response =
                await OpenStreamAsync(context, request, isUpgrade ? [.. ForwardedHeaders, .. UpgradeHeaders] : ForwardedHeaders, cancellationToken);
        }
        finally
        {
            _bufferedRequestLock.Release();
        }

        using (response)
            await KubernetesResponseWriter.RelayAsync(context, response, null, cancellationToken);
    }

    private async Task<HttpResponseMessage> OpenStreamAsync(
        HttpContext context, KubernetesRequest request, string[] headerNames, CancellationToken cancellationToken)
    {
        var headers = headerNames.SelectMany(name => context.Request.Headers[name].Select(value => KeyValuePair.Create(name, value!)));
        var response = await session.Client.OpenStreamAsync(request, request.Info.IsSecret ? [new("Accept", request.Accept)] : headers, cancellationToken);
        HasFailedRequest |= request.Info.IsResourceRequest && IsFailure((int)response.StatusCode);
        if (response.StatusCode == System.Net.HttpStatusCode.Forbidden && request.Info.Verb is "get" or "list" && request.Info.IsResourceRequest)
            ForbiddenRequest = request.Info;
        if (response.StatusCode == System.Net.HttpStatusCode.Unauthorized)
            session.LastProblem = $"cluster {session.Cluster.Name} no longer accepts the credential (401 Unauthorized). It has expired or was revoked";
        return response;
    }
}
