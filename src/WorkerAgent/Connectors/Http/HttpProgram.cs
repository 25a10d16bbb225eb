using System.Diagnostics;
using System.Net.Http.Headers;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Http;

namespace Cavra.Actors.WorkerAgent.Connectors.Http;

/// <summary>
/// Sends the request of a <c>connector: http</c> step. The response body goes to standard output and everything else to standard error. A
/// read-only request is retried if the service sends <c>Retry-After</c>; any other request is sent once.
/// </summary>
internal sealed class HttpProgram(HttpCall call, StepEnding ending, ServiceClient client)
{
    private const int MostTries = 10;

    // The longest retry delay that is honored when the step has no timeout.
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(5);

    internal static async Task<int> Run(HttpCall call, StepEnding ending)
    {
        if (call.Token is { } variable && Environment.GetEnvironmentVariable(variable) is not { Length: > 0 })
            return await Say($"{variable} is not set: give the step a credential with env: {variable}", ClientConnector.Misused);
        using var client = ServiceClient.Open(call.Authority, out var problem);
        return client is null ? await Say(problem!, ClientConnector.Misused) : await new HttpProgram(call, ending, client).Run();
    }

    private async Task<int> Run()
    {
        var status = 0;
        try
        {
            for (var tries = 1; ; tries++)
            {
                var watch = Stopwatch.StartNew();
                using var request = Request();
                using var answer = await client.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ending.Asked);
                status = (int)answer.StatusCode;
                await Console.Error.WriteLineAsync($"{status} {answer.ReasonPhrase}, {watch.ElapsedMilliseconds} ms");
                if (await Pause(answer, tries) is not { } pause)
                    return await Take(answer);
                await Task.Delay(pause, ending.Asked);
            }
        }
        catch (Exception error) when (error is OperationCanceledException or HttpRequestException or IOException)
        {
            return await Explain(error, status);
        }
    }

    private HttpRequestMessage Request()
    {
        var request = new HttpRequestMessage(new HttpMethod(call.Method), call.Address);
        if (call.Json is { } json)
            request.Content = new StringContent(json, Encoding.UTF8, "application/json");
        foreach (var (name, value) in call.Headers)
            if (!request.Headers.TryAddWithoutValidation(name, value))
                request.Content?.Headers.TryAddWithoutValidation(name, value);
        if (!request.Headers.Contains("User-Agent"))
            request.Headers.TryAddWithoutValidation("User-Agent", ServiceConnector.UserAgent);
        if (call.Token is { } variable && Environment.GetEnvironmentVariable(variable) is { } token)
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token.TrimEnd('\r', '\n'));
        return request;
    }

    /// <summary>Returns the delay before retrying the request, or null if this response is final.</summary>
    private async Task<TimeSpan?> Pause(HttpResponseMessage answer, int tries)
    {
        var isBusy = (int)answer.StatusCode is 429 or 503 && !call.Expects((int)answer.StatusCode);
        if (!isBusy || !call.OnlyReads || answer.Headers.RetryAfter is not { } after || tries == MostTries)
            return null;
        // An absolute `Retry-After` date is relative to the service's clock, so subtract the response's `Date` header.
        if ((after.Delta ?? after.Date - answer.Headers.Date) is not { } pause)
            return null;
        pause = pause > TimeSpan.Zero ? pause : TimeSpan.Zero;
        var seconds = Math.Ceiling(pause.TotalSeconds).ToString(CultureInfo.InvariantCulture);
        if (pause > (ending.Left is { } left ? left - TimeSpan.FromSeconds(1) : LongestWait))
        {
            await Console.Error.WriteLineAsync($"{call.Address.Host} requested a retry in {seconds} s, but the step would time out before then");
            return null;
        }

        await Console.Error.WriteLineAsync($"retrying in {seconds} s, as requested by {call.Address.Host}");
        return pause;
    }

    private async Task<int> Take(HttpResponseMessage answer)
    {
        foreach (var line in AnswerHeaders.Useful(answer))
            await Console.Error.WriteLineAsync(line);
        if (call.HeaderFile is { } file)
            await Keep(file, answer);
        await using var output = Console.OpenStandardOutput();
        await AnswerText.Copy(answer.Content, output, Console.Error, ending.Asked);
        return call.Expects((int)answer.StatusCode)
            ? ClientConnector.Done
            : await Say($"expected a status from {call.Status.From} to {call.Status.To}", ClientConnector.Refused);
    }

    private static async Task Keep(string file, HttpResponseMessage answer)
    {
        try
        {
            await File.WriteAllLinesAsync(file, AnswerHeaders.All(answer));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The request has completed even if the file cannot be written. A missing output fails the step later.
            await Console.Error.WriteLineAsync($"could not save the response headers: {error.Message}");
        }
    }

    /// <summary>Prints what is known about a request that received no complete response, and returns the exit code.</summary>
    private async Task<int> Explain(Exception error, int status)
    {
        var wasStopped = error is OperationCanceledException;
        var what = !wasStopped ? ServiceClient.Words(error, call.Authority is not null)
            : client.IsConnected ? $"{call.Address.Host} did not respond in time"
            : $"the connection to {call.Address.Host} timed out";
        if (call.OnlyReads)
            return await Say(what, wasStopped ? ClientConnector.Ended : ClientConnector.Refused);
        if (!client.IsConnected)
            return await Say($"{what}; the request was not sent", ClientConnector.NotAsked);
        if (status != 0 && !call.Expects(status))
            return await Say(what, ClientConnector.Refused);
        var so = status == 0 ? "the request was sent" : $"the response with status {status} was interrupted";
        return await Say($"{what}; {so}", ClientConnector.NoAnswer);
    }

    private static async Task<int> Say(string text, int code)
    {
        await Console.Error.WriteLineAsync(text.ReplaceLineEndings(" "));
        return code;
    }
}
