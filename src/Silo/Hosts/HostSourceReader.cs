using System.Diagnostics;
using System.Net.Http.Headers;
using Cavra.Actors.Importers.Inventories;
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
        catch (Exception e) when (e is HttpRequestException or IOException or UnauthorizedAccessException or System.ComponentModel.Win32Exception)
        {
            throw new HostSourceException(e.Message);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new HostSourceException($"timed out after {FetchTimeout.TotalSeconds:0} s");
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
        var startInfo = new ProcessStartInfo(program[0], program[1..])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        var path = startInfo.Environment.TryGetValue("PATH", out var inheritedPath) ? inheritedPath : null;
        startInfo.Environment.Clear();
        startInfo.Environment["PATH"] = path ?? "/usr/bin:/bin";
        using var process = Process.Start(startInfo)!;
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeoutSource.CancelAfter(FetchTimeout);
        try
        {
            process.StandardInput.Close();
            var stderrTask = ReadWithLimitAsync(process.StandardError.BaseStream, MaxStderrBytes, discardExcess: true, timeoutSource.Token);
            var output = await ReadWithLimitAsync(process.StandardOutput.BaseStream, HostFile.MaxBytes, discardExcess: false, timeoutSource.Token);
            await process.WaitForExitAsync(timeoutSource.Token);
            if (process.ExitCode == 0) return output;
            throw new HostSourceException($"the program exited with code {process.ExitCode}: {Encoding.UTF8.GetString(await stderrTask).Trim()}");
        }
        finally
        {
            if (!process.HasExited) process.Kill(entireProcessTree: true);
        }
    }

    private static async Task<byte[]> ReadWithLimitAsync(Stream stream, int maxBytes, bool discardExcess, CancellationToken cancellationToken)
    {
        using var bytes = new MemoryStream();
        var buffer = new byte[16 * 1024];
        while (await stream.ReadAsync(buffer, cancellationToken) is > 0 and var count)
        {
            if (!discardExcess && bytes.Length + count > maxBytes) throw new HostSourceException($"the inventory is larger than {maxBytes} bytes");
            await bytes.WriteAsync(buffer.AsMemory(0, (int)Math.Min(count, maxBytes - bytes.Length)), cancellationToken);
        }

        return bytes.ToArray();
    }
}

/// <summary>Thrown when a host inventory source cannot be read.</summary>
internal sealed class HostSourceException(string message) : Exception(message);
