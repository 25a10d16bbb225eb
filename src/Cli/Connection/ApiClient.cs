using System.Net;
using System.Net.Http.Headers;
using System.Net.WebSockets;
using Cavra.Actors.Cli.Doctor;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Runbooks.StepConnectors;

namespace Cavra.Actors.Cli.Connection;

/// <summary>
/// Connects the typed client to the CLI's logins, trusted CAs and clock. Failures are thrown as a <see cref="CliFailureException"/> with a
/// user-facing message.
/// </summary>
/// <param name="wait">Waits between retries.</param>
/// <param name="reportRetry">Prints a message that explains why a request is being retried.</param>
internal sealed class ApiClient(
    ApiConnectionSettings target, StartedRunHandler handler, Func<TimeSpan, CancellationToken, Task>? wait, Action<string>? reportRetry,
    TimeProvider? time)
    : ApiTransport(target.BaseUrl, target.Token, handler)
{
    private static readonly TimeSpan[] ResumeDelays =
        [TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(8)];

    internal ApiClient(
        ApiConnectionSettings target, Func<TimeSpan, CancellationToken, Task>? wait = null, Action<string>? reportRetry = null,
        TimeProvider? time = null)
        : this(target, new(new GrantEditHandler(new ServerVersionHandler(target.BaseUrl, new BearerTokenHandler(target)))), wait, reportRetry, time)
    {
    }

    internal ApiConnectionSettings Target { get; } = target;

    internal StartedRunHandler StartedRuns { get; } = handler;

    internal GrantEditHandler GrantEdits => (GrantEditHandler)StartedRuns.InnerHandler!;

    internal ServerVersionHandler VersionCheck => (ServerVersionHandler)GrantEdits.InnerHandler!;

    /// <summary>Whether the user has been told that their commands use none of their investigations.</summary>
    internal bool HasReportedNoTicket { get; set; }

    internal bool HasNames => VersionCheck.InnerHandler is BearerTokenHandler { HasNames: true };

    internal CavraClient Client => field ??= new(this);

    protected override bool CanRenewToken => Target.Login is not null;

    protected override TimeProvider Time => time ?? TimeProvider.System;

    private string UnreachableHint => Target.BaseUrl.IsLoopback ? $"\n  Is `{CliExecutable.Name} up` running?" : OutageGuide.Hint;

    /// <summary>
    /// Streams a response of any length to the destination. Throws if the connection breaks, so a download is never silently truncated.
    /// </summary>
    /// <param name="reportChunk">Receives the response headers and each chunk that was written.</param>
    internal async Task DownloadAsync(
        string path, Func<Stream> openDestination, Action<HttpResponseHeaders, ReadOnlyMemory<byte>> reportChunk, CancellationToken cancellationToken)
    {
        try
        {
            using var response = await OpenAsync(path, offset: 0, cancellationToken);
            await using var file = openDestination();
            await using var body = await response.Content.ReadAsStreamAsync(cancellationToken);
            var buffer = new byte[64 << 10];
            while (await ReadChunkAsync(body, buffer, cancellationToken) is { IsEmpty: false } chunk)
            {
                await file.WriteAsync(chunk, cancellationToken);
                reportChunk(response.Headers, chunk);
            }
        }
        catch (HttpRequestException e)
        {
            throw new CliFailureException(
                $"the connection to the server at {Target.BaseUrl} failed: {TlsErrorFormatter.Format(e) ?? e.Message + UnreachableHint}");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new CliFailureException($"{Target.BaseUrl} did not respond within {RequestTimeout.TotalSeconds:0} s.");
        }
    }

    /// <summary>Downloads the remaining bytes of a file of known size. Resumes with a range request if the connection breaks.</summary>
    internal async Task ResumeDownloadAsync(string path, FileStream destination, long size, CancellationToken cancellationToken)
    {
        for (var retries = 0; destination.Length < size;)
        {
            var offset = destination.Length;
            try
            {
                using var response = await OpenAsync(path, offset, cancellationToken);
                if (response.StatusCode != HttpStatusCode.PartialContent) destination.SetLength(0);
                await response.Content.CopyToAsync(destination, cancellationToken);
            }
            catch (Exception e)
                when (e is HttpRequestException or HttpIOException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
            {
                retries = destination.Length > offset ? 0 : retries;
                if (retries == ResumeDelays.Length)
                    throw new CliFailureException(
                        $"the connection to the server at {Target.BaseUrl} failed: {e.Message} The partial download was kept. Run the same command again "
                            + "to resume it.");
                reportRetry?.Invoke($"connection lost, resuming in {ResumeDelays[retries].TotalSeconds:0} s");
                await DelayAsync(ResumeDelays[retries++], cancellationToken);
            }
        }
    }

    protected override Task<string> GetTokenAsync(string? rejectedToken, CancellationToken cancellationToken) =>
        rejectedToken is not null && Target.Login is { } login
            ? login.RenewTokenAsync(rejectedToken, cancellationToken)
            : Target.GetTokenAsync(cancellationToken);

    // The identity provider is unavailable.
    protected override bool IsTransientTokenError(Exception exception) => exception is ApiUnreachableException;

    protected override Task DelayAsync(TimeSpan delay, CancellationToken cancellationToken) =>
        wait?.Invoke(delay, cancellationToken) ?? base.DelayAsync(delay, cancellationToken);

    protected override void ConfigureSocket(ClientWebSocketOptions options) => options.RemoteCertificateValidationCallback =
        CertificateChainValidator.CreateAdditionalOptions(Target.CaPem).RemoteCertificateValidationCallback;

    protected override void OnRetrying(CavraException exception, TimeSpan delay) => reportRetry?.Invoke(
        $"the server did not confirm the request; retrying in {delay.TotalSeconds:0} s (it will not be applied twice): "
            + TranslateException(exception).Message.Split('\n')[0]);

    protected override Exception TranslateException(CavraException exception) => exception switch
    {
        ApiProblemException problem => ApiErrorTranslator.ToException(problem),
        { IsOutcomeUnknown: true } => new UnknownOutcomeException(exception.Message),
        { InnerException: HttpRequestException e } =>
            new ApiUnreachableException($"cannot reach the server at {Target.BaseUrl}: {TlsErrorFormatter.Format(e) ?? e.Message + UnreachableHint}"),
        _ => new CliFailureException(exception.Message, exception is InvalidRequestException ? ExitCodes.Usage : ExitCodes.Failed),
    };

    // Also rejects the encodings that a proxy could decode to a dot segment.
    protected override Uri BuildUrl(string path) => UrlDotSegmentDetector.FindDotSegment(Target.BaseUrl.AbsoluteUri.TrimEnd('/') + path) is { } dots
        ? throw new CliFailureException($"{dots} is not a valid name.", ExitCodes.Usage)
        : base.BuildUrl(path);

    private async Task<ReadOnlyMemory<byte>> ReadChunkAsync(Stream body, byte[] buffer, CancellationToken cancellationToken)
    {
        try
        {
            return buffer.AsMemory(0, await body.ReadAsync(buffer, cancellationToken));
        }
        catch (IOException e)
        {
            throw new CliFailureException(
                $"the connection to the server at {Target.BaseUrl} failed during the download, so nothing was saved. Run the command again.\n  {e.Message}");
        }
    }
}
