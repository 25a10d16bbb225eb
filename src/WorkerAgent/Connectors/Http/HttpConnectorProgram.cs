using System.Diagnostics;
using System.Net.Http.Headers;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Http;

namespace Cavra.Actors.WorkerAgent.Connectors.Http;

/// <summary>
/// Sends the request of a <c>connector: http</c> step. The response body goes to standard output and everything else to standard error. A
/// read-only request is retried if the service sends <c>Retry-After</c>; any other request is sent once.
/// </summary>
internal sealed class HttpConnectorProgram(HttpStepRequest call, StepCancellationMonitor cancellation, ConnectorHttpClient client)
{
    private const int MaxAttempts = 10;

    // The longest retry delay that is honored when the step has no timeout.
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMinutes(5);

    internal static async Task<int> RunAsync(HttpStepRequest call, StepCancellationMonitor cancellation)
    {
        if (call.TokenVariable is { } variable && Environment.GetEnvironmentVariable(variable) is not { Length: > 0 })
            return await PrintErrorAsync(
                $"{variable} is not set. Add a credential to the step with 'env: {variable}'", RemoteClientConnector.ExitUsageError);
        using var client = ConnectorHttpClient.Create(call.CaFile, out var problem);
        return client is null
            ? await PrintErrorAsync(problem!, RemoteClientConnector.ExitUsageError)
            : await new HttpConnectorProgram(call, cancellation, client).SendWithRetriesAsync();
    }

    private async Task<int> SendWithRetriesAsync()
    {
        var status = 0;
        try
        {
            for (var attempt = 1; ; attempt++)
            {
                var stopwatch = Stopwatch.StartNew();
                using var request = BuildRequest();
                using var response = await client.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation.Token);
                status = (int)response.StatusCode;
                await Console.Error.WriteLineAsync($"{status} {response.ReasonPhrase}, {stopwatch.ElapsedMilliseconds} ms");
                if (await GetRetryDelayAsync(response, attempt) is not { } retryDelay)
                    return await PrintResponseAsync(response);
                await Task.Delay(retryDelay, cancellation.Token);
            }
        }
        catch (Exception error) when (error is OperationCanceledException or HttpRequestException or IOException)
        {
            return await PrintRequestFailureAsync(error, status);
        }
    }

    private HttpRequestMessage BuildRequest()
    {
        var request = new HttpRequestMessage(new HttpMethod(call.Method), call.Url);
        if (call.JsonBody is { } json)
            request.Content = new StringContent(json, Encoding.UTF8, "application/json");
        foreach (var (name, value) in call.Headers)
            if (!request.Headers.TryAddWithoutValidation(name, value))
                request.Content?.Headers.TryAddWithoutValidation(name, value);
        if (!request.Headers.Contains("User-Agent"))
            request.Headers.TryAddWithoutValidation("User-Agent", UrlRequestConnector.UserAgent);
        if (call.TokenVariable is { } variable && Environment.GetEnvironmentVariable(variable) is { } token)
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token.TrimEnd('\r', '\n'));
        return request;
    }

    /// <summary>Returns the delay before retrying the request, or null if this response is final.</summary>
    private async Task<TimeSpan?> GetRetryDelayAsync(HttpResponseMessage response, int attempt)
    {
        var isBusy = (int)response.StatusCode is 429 or 503 && !call.IsSuccessStatus((int)response.StatusCode);
        if (!isBusy || !call.IsReadOnly || response.Headers.RetryAfter is not { } retryAfter || attempt == MaxAttempts)
            return null;
        // An absolute `Retry-After` date is relative to the service's clock, so subtract the response's `Date` header.
        if ((retryAfter.Delta ?? retryAfter.Date - response.Headers.Date) is not { } delay)
            return null;
        delay = delay > TimeSpan.Zero ? delay : TimeSpan.Zero;
        var seconds = Math.Ceiling(delay.TotalSeconds).ToString(CultureInfo.InvariantCulture);
        if (delay > (cancellation.RemainingTime is { } remaining ? remaining - TimeSpan.FromSeconds(1) : MaxRetryDelay))
        {
            await Console.Error.WriteLineAsync($"{call.Url.Host} requested a retry in {seconds} s, but the step would time out before then");
            return null;
        }

        await Console.Error.WriteLineAsync($"retrying in {seconds} s, as requested by {call.Url.Host}");
        return delay;
    }

    private async Task<int> PrintResponseAsync(HttpResponseMessage response)
    {
        foreach (var line in ResponseHeaderFormatter.FormatNotableHeaders(response))
            await Console.Error.WriteLineAsync(line);
        if (call.HeaderFile is { } file)
            await SaveHeadersAsync(file, response);
        await using var output = Console.OpenStandardOutput();
        await ResponseBodyWriter.WriteBodyAsync(response.Content, output, cancellation.Token);
        return call.IsSuccessStatus((int)response.StatusCode)
            ? RemoteClientConnector.ExitSuccess
            : await PrintErrorAsync(
                $"expected a status from {call.SuccessStatusRange.From} to {call.SuccessStatusRange.To}", RemoteClientConnector.ExitFailure);
    }

    private static async Task SaveHeadersAsync(string file, HttpResponseMessage response)
    {
        try
        {
            await File.WriteAllLinesAsync(file, ResponseHeaderFormatter.FormatAllExceptCookies(response));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The request has completed even if the file cannot be written. A missing output fails the step later.
            await Console.Error.WriteLineAsync($"could not save the response headers: {error.Message}");
        }
    }

    /// <summary>Prints what is known about a request that received no complete response, and returns the exit code.</summary>
    private async Task<int> PrintRequestFailureAsync(Exception error, int status)
    {
        var wasCanceled = error is OperationCanceledException;
        var message = !wasCanceled ? ConnectorHttpClient.FormatError(error, call.CaFile is not null)
            : client.HasConnected ? $"{call.Url.Host} did not respond in time"
            : $"the connection to {call.Url.Host} timed out";
        if (call.IsReadOnly)
            return await PrintErrorAsync(message, wasCanceled ? RemoteClientConnector.ExitAborted : RemoteClientConnector.ExitFailure);
        if (!client.HasConnected)
            return await PrintErrorAsync($"{message}; the request was not sent", RemoteClientConnector.ExitNotSent);
        if (status != 0 && !call.IsSuccessStatus(status))
            return await PrintErrorAsync(message, RemoteClientConnector.ExitFailure);
        var outcome = status == 0 ? "the request was sent" : $"the response with status {status} was interrupted";
        return await PrintErrorAsync($"{message}; {outcome}", RemoteClientConnector.ExitNoResponse);
    }

    private static async Task<int> PrintErrorAsync(string message, int exitCode)
    {
        await Console.Error.WriteLineAsync(message.ReplaceLineEndings(" "));
        return exitCode;
    }
}
