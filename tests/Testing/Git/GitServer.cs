using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Testing.Facts;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Testing.Git;

/// <summary>
/// Serves a real Git repository on loopback, over HTTPS with <c>git http-backend</c> and over SSH with a dedicated sshd. A working copy
/// plays the part of a developer's clone.
/// </summary>
public sealed class GitServer : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-git-").FullName;
    private readonly int _httpsPort = NginxServer.FindFreePort();
    private readonly int _secondHttpsPort = NginxServer.FindFreePort();
    private readonly int _sshPort = NginxServer.FindFreePort();
    private int _repositoryNumber;
    private WebApplication? _app;
    private Process? _sshd;

    private GitServer() { }

    /// <summary>The HTTPS URL of the repository.</summary>
    public string Url => $"https://localhost:{_httpsPort}/ops{_repositoryNumber}.git";

    /// <summary>The SSH URL of the repository. Requires a call to <see cref="StartSshAsync"/>.</summary>
    public string SshUrl => $"ssh://{Environment.UserName}@localhost:{_sshPort}{RepositoryPath}";

    /// <summary>A second HTTPS endpoint for the same repositories. Clients treat it as a different server.</summary>
    public string SecondOrigin => $"https://localhost:{_secondHttpsPort}";

    /// <summary>The path of the bare repository.</summary>
    public string RepositoryPath => GetPath($"ops{_repositoryNumber}.git");

    /// <summary>Sees each HTTPS request first, and returns true if it has written the response.</summary>
    public Func<HttpContext, Task<bool>>? Interceptor { get; set; }

    /// <summary>The HTTPS and SSH endpoints as a comma-separated <c>host:port</c> list, for a server's allowlist.</summary>
    public string AllowedTargets => $"localhost:{_httpsPort},localhost:{_secondHttpsPort},localhost:{_sshPort}";

    /// <summary>The path of the server certificate that clients must trust.</summary>
    public string CertificatePath => GetPath("server.crt");

    /// <summary>The required HTTP Basic credentials as <c>user:password</c>, or null to allow anonymous access.</summary>
    public string? BasicCredentials { get; set; }

    /// <summary>The public host key of sshd, as <c>TYPE BASE64</c>.</summary>
    public string HostKey => string.Join(' ', File.ReadAllText(GetPath("host.pub")).Split(' ')[..2]);

    /// <summary>The private key that is authorized to log in.</summary>
    public string SshKey => File.ReadAllText(GetPath("user"));

    public string WorkingCopyPath => GetPath($"copy{_repositoryNumber}");

    /// <summary>Starts the HTTPS server with an empty repository.</summary>
    public static async Task<GitServer> StartAsync()
    {
        var server = new GitServer();
        await server.ResetRepositoryAsync();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256);
        var alternativeNames = new SubjectAlternativeNameBuilder();
        alternativeNames.AddDnsName("localhost");
        request.CertificateExtensions.Add(alternativeNames.Build());
        var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        await File.WriteAllTextAsync(server.CertificatePath, certificate.ExportCertificatePem());
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            foreach (var port in (int[])[server._httpsPort, server._secondHttpsPort])
                kestrel.Listen(IPAddress.Loopback, port, listen => listen.UseHttps(certificate));
        });
        server._app = builder.Build();
        server._app.Run(server.HandleGitRequestAsync);
        await server._app.StartAsync();
        return server;
    }

    /// <summary>Switches to a new, empty repository that allows anonymous access.</summary>
    public async Task ResetRepositoryAsync(string objectFormat = "sha1")
    {
        (_repositoryNumber, BasicCredentials, Interceptor) = (_repositoryNumber + 1, null, null);
        await RunProgramAsync("git", "init", "-q", "--bare", "-b", "main", $"--object-format={objectFormat}", RepositoryPath);
        await RunProgramAsync("git", "init", "-q", "-b", "main", $"--object-format={objectFormat}", WorkingCopyPath);
    }

    /// <summary>Starts sshd unless it is running. Remote commands also find the programs in the <c>bin</c> folder.</summary>
    public async Task StartSshAsync()
    {
        if (_sshd is not null) return;
        foreach (var name in (string[])["host", "user"]) await RunProgramAsync("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", GetPath(name));
        File.Copy(GetPath("user.pub"), GetPath("authorized"));
        await File.WriteAllTextAsync(GetPath("sshd_config"), $"""
            ListenAddress 127.0.0.1
            Port {_sshPort}
            HostKey {GetPath("host")}
            AuthorizedKeysFile {GetPath("authorized")}
            StrictModes no
            PasswordAuthentication no
            PidFile none
            SetEnv PATH={GetPath("bin")}:/usr/local/bin:/usr/bin:/bin
            PermitRootLogin prohibit-password
            """);
        Directory.CreateDirectory("/run/sshd");
        string[] arguments = ["-D", "-e", "-f", GetPath("sshd_config")];
        var sshd = TestPrograms.Require("sshd");
        _sshd = Process.Start(new ProcessStartInfo(sshd, arguments) { RedirectStandardError = true, UseShellExecute = false })!;
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (await _sshd.StandardError.ReadLineAsync(timeout.Token) is { } line && !line.Contains("listening", StringComparison.Ordinal)) { }
    }

    /// <summary>Commits and pushes files in the working copy. A null text deletes the file.</summary>
    /// <returns>The commit hash.</returns>
    public async Task<string> CommitAndPushAsync(params (string Path, string? Text)[] files)
    {
        foreach (var (path, text) in files)
        {
            var fullPath = Path.Combine(WorkingCopyPath, path);
            Directory.CreateDirectory(Path.GetDirectoryName(fullPath)!);
            if (text is null) File.Delete(fullPath);
            else await File.WriteAllTextAsync(fullPath, text);
        }

        await RunGitAsync("add", "-A");
        await RunGitAsync("commit", "-q", "--allow-empty", "-m", "Change " + string.Join(", ", files.Select(f => f.Path)));
        await RunGitAsync("push", "-q", "--force", RepositoryPath, "HEAD:main");
        return (await RunGitAsync("rev-parse", "HEAD")).Trim();
    }

    /// <summary>Creates a symbolic link in the working copy.</summary>
    public void CreateSymbolicLink(string target, string path) => File.CreateSymbolicLink(Path.Combine(WorkingCopyPath, path), target);

    /// <summary>Runs git in the working copy.</summary>
    public Task<string> RunGitAsync(params string[] arguments) => RunProgramAsync("git", ["-C", WorkingCopyPath, .. arguments]);

    /// <summary>Returns the path of a file in the server's temporary folder.</summary>
    public string GetPath(string name) => Path.Combine(_folder, name);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_app is not null) await _app.DisposeAsync();
        if (_sshd is not null)
        {
            _sshd.Kill(entireProcessTree: true);
            await _sshd.WaitForExitAsync();
            _sshd.Dispose();
        }

        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Runs a program and returns its standard output. On a nonzero exit code, throws an exception that contains the output.</summary>
    public async Task<string> RunProgramAsync(string program, params string[] arguments)
    {
        var startInfo = new ProcessStartInfo(
            program, arguments)
        { RedirectStandardOutput = true, RedirectStandardError = true, UseShellExecute = false };
        foreach (var role in (string[])["AUTHOR", "COMMITTER"])
            (startInfo.Environment[$"GIT_{role}_NAME"], startInfo.Environment[$"GIT_{role}_EMAIL"]) = ("Ann", "ann@ops.example");
        startInfo.Environment["GIT_CONFIG_GLOBAL"] = "/dev/null";
        startInfo.Environment["GIT_CONFIG_NOSYSTEM"] = "1";
        startInfo.Environment["no_proxy"] = startInfo.Environment["NO_PROXY"] = "localhost";
        using var process = Process.Start(startInfo)!;
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var error = process.StandardError.ReadToEndAsync(timeout.Token);
        var output = await process.StandardOutput.ReadToEndAsync(timeout.Token);
        await process.WaitForExitAsync(timeout.Token);
        return process.ExitCode == 0 ? output
            : throw new InvalidOperationException($"{program} {string.Join(' ', arguments)}: {await error}{output}");
    }

    // Implements the subset of CGI (RFC 3875) that `git http-backend` needs.
    private async Task HandleGitRequestAsync(HttpContext context)
    {
        if (Interceptor is { } intercept && await intercept(context)) return;
        if (BasicCredentials is not null
            && context.Request.Headers.Authorization != "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes(BasicCredentials)))
        {
            (context.Response.StatusCode, context.Response.Headers.WWWAuthenticate) = (401, "Basic realm=\"git\"");
            return;
        }

        var startInfo = new ProcessStartInfo("git", ["http-backend"]) { RedirectStandardInput = true, RedirectStandardOutput = true, UseShellExecute = false };
        foreach (var (name, value) in new (string, string?)[]
        {
            ("GIT_PROJECT_ROOT", _folder), ("GIT_HTTP_EXPORT_ALL", "1"), ("REQUEST_METHOD", context.Request.Method),
            ("PATH_INFO", context.Request.Path), ("QUERY_STRING", context.Request.QueryString.Value?.TrimStart('?')),
            ("CONTENT_TYPE", context.Request.ContentType), ("HTTP_CONTENT_ENCODING", context.Request.Headers.ContentEncoding),
            ("GIT_PROTOCOL", context.Request.Headers["Git-Protocol"]),
        }) startInfo.Environment[name] = value ?? "";
        using var backend = Process.Start(startInfo)!;
        await context.Request.Body.CopyToAsync(backend.StandardInput.BaseStream);
        backend.StandardInput.Close();
        using var output = new MemoryStream();
        await backend.StandardOutput.BaseStream.CopyToAsync(output);
        var bytes = output.ToArray();
        var headerEnd = bytes.AsSpan().IndexOf("\r\n\r\n"u8);
        foreach (var header in Encoding.ASCII.GetString(bytes, 0, headerEnd).Split("\r\n").Select(h => h.Split(": ", 2)))
        {
            if (header[0] == "Status") context.Response.StatusCode = int.Parse(header[1][..3], CultureInfo.InvariantCulture);
            else context.Response.Headers[header[0]] = header[1];
        }

        await context.Response.Body.WriteAsync(bytes.AsMemory(headerEnd + 4));
    }
}
