using System.Net.Http.Headers;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Installation.Processes;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.Hosts;

/// <summary>
/// Fetches a source's inventory file, with a size limit and a timeout. Redirects are not followed. Programs run without a shell and inherit
/// only <c>PATH</c> from the environment.
/// </summary>
internal sealed class HostSourceReader(HttpClient http)
{
    private const int MaxStderrBytes = 300;
    private static readonly TimeSpan FetchTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Registers the reader as a typed HTTP client.</summary>
    public static void AddHttpClient(IServiceCollection services) => services
        .AddHttpClient<HostSourceReader>(client => (client.Timeout, client.MaxResponseContentBufferSize) = (FetchTimeout, HostFile.MaxBytes))
        .ConfigurePrimaryHttpMessageHandler(() => new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false });

    /// <summary>Returns the contents of the source's inventory file.</summary>
    /// <exception cref="HostSourceException">The download or the program failed.</exception>
    public async Task<byte[]> ReadInventoryAsync(HostSource source, CancellationToken cancellationToken)
    {
        try
        {
            return source.Url is { } url
                ? await DownloadInventoryAsync(url, source.TokenFile, cancellationToken)
                : await RunInventoryProgramAsync([.. source.Program!.Value], cancellationToken);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or UnauthorizedAccessException)
        {
            throw new HostSourceException(e.Message);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw CreateTimeoutFailure();
        }
    }

    private async Task<byte[]> DownloadInventoryAsync(Uri url, string? tokenFile, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, url);
        // Read the token file for every request, because tokens are rotated in place.
        var token = tokenFile is null ? null : await File.ReadAllTextAsync(tokenFile, Encoding.UTF8, cancellationToken);
        if (token is not null) request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token.Trim());
        using var response = await http.SendAsync(request, cancellationToken);
        return response.IsSuccessStatusCode
            ? await response.Content.ReadAsByteArrayAsync(cancellationToken)
            : throw new HostSourceException($"the server returned HTTP {(int)response.StatusCode}");
    }

    private static async Task<byte[]> RunInventoryProgramAsync(string[] program, CancellationToken cancellationToken)
    {
        var path = Environment.GetEnvironmentVariable("PATH") ?? "/usr/bin:/bin";
        var runner = new ProgramRunner(cancellationToken, FetchTimeout)
        {
            ShouldInherit = _ => false,
            Variables = new Dictionary<string, string?>(StringComparer.Ordinal) { ["PATH"] = path },
            MaxOutputBytes = HostFile.MaxBytes,
            MaxErrorBytes = MaxStderrBytes,
        };
        var result = await runner.RunAsync(program);
        if (result.IsSuccess) return result.OutputBytes;
        throw result.Outcome switch
        {
            ProgramOutcome.NotStarted => new HostSourceException(result.Error),
            ProgramOutcome.TimedOut => CreateTimeoutFailure(),
            ProgramOutcome.OutputTooLarge => new HostSourceException($"the inventory is larger than {HostFile.MaxBytes} bytes"),
            _ => new HostSourceException($"the program exited with code {result.ExitCode}: {result.Error}"),
        };
    }

    private static HostSourceException CreateTimeoutFailure() => new($"timed out after {FetchTimeout.TotalSeconds:0} s");
}

/// <summary>Thrown when a host inventory source cannot be read.</summary>
internal sealed class HostSourceException(string message) : Exception(message);
