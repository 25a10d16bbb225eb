using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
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
    private readonly int _port = NginxServer.FreePort();
    private readonly int _sshPort = NginxServer.FreePort();
    private int _repositories;
    private WebApplication? _app;
    private Process? _sshd;

    private GitServer() { }

    /// <summary>The HTTPS URL of the repository.</summary>
    public string Url => $"https://localhost:{_port}/ops{_repositories}.git";

    /// <summary>The SSH URL of the repository. Requires a call to <see cref="StartSsh"/>.</summary>
    public string SshUrl => $"ssh://{Environment.UserName}@localhost:{_sshPort}{At($"ops{_repositories}.git")}";

    /// <summary>The HTTPS and SSH endpoints as a comma-separated <c>host:port</c> list, for a server's allowlist.</summary>
    public string Targets => $"localhost:{_port},localhost:{_sshPort}";

    /// <summary>The path of the server certificate that clients must trust.</summary>
    public string Certificate => At("server.crt");

    /// <summary>The required HTTP Basic credentials as <c>user:password</c>, or null to allow anonymous access.</summary>
    public string? Login { get; set; }

    /// <summary>The public host key of sshd, as <c>TYPE BASE64</c>.</summary>
    public string HostKey => string.Join(' ', File.ReadAllText(At("host.pub")).Split(' ')[..2]);

    /// <summary>The private key that is authorized to log in.</summary>
    public string SshKey => File.ReadAllText(At("user"));

    private string Copy => At($"copy{_repositories}");

    /// <summary>Starts the HTTPS server with an empty repository.</summary>
    public static async Task<GitServer> Start()
    {
        var server = new GitServer();
        await server.Renew();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        request.CertificateExtensions.Add(names.Build());
        var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        await File.WriteAllTextAsync(server.Certificate, certificate.ExportCertificatePem());
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.WebHost.ConfigureKestrel(k => k.Listen(IPAddress.Loopback, server._port, l => l.UseHttps(certificate)));
        server._app = builder.Build();
        server._app.Run(server.Answer);
        await server._app.StartAsync();
        return server;
    }

    /// <summary>Switches to a new, empty repository that allows anonymous access.</summary>
    public async Task Renew()
    {
        (_repositories, Login) = (_repositories + 1, null);
        await Run("git", "init", "-q", "--bare", "-b", "main", At($"ops{_repositories}.git"));
        await Run("git", "init", "-q", "-b", "main", Copy);
    }

    public async Task StartSsh()
    {
        foreach (var name in (string[])["host", "user"]) await Run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", At(name));
        File.Copy(At("user.pub"), At("authorized"));
        await File.WriteAllTextAsync(At("sshd_config"), $"""
            ListenAddress 127.0.0.1
            Port {_sshPort}
            HostKey {At("host")}
            AuthorizedKeysFile {At("authorized")}
            StrictModes no
            PasswordAuthentication no
            PidFile none
            PermitRootLogin prohibit-password
            """);
        Directory.CreateDirectory("/run/sshd");
        _sshd = Process.Start(new ProcessStartInfo("/usr/sbin/sshd", ["-D", "-e", "-f", At("sshd_config")]) { RedirectStandardError = true, UseShellExecute = false })!;
        using var bound = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (await _sshd.StandardError.ReadLineAsync(bound.Token) is { } line && !line.Contains("listening", StringComparison.Ordinal)) { }
    }

    /// <summary>Commits and pushes files in the working copy. A null text deletes the file.</summary>
    /// <returns>The commit hash.</returns>
    public async Task<string> Push(params (string Path, string? Text)[] files)
    {
        foreach (var (path, text) in files)
        {
            var full = Path.Combine(Copy, path);
            Directory.CreateDirectory(Path.GetDirectoryName(full)!);
            if (text is null) File.Delete(full);
            else await File.WriteAllTextAsync(full, text);
        }

        await Git("add", "-A");
        await Git("commit", "-q", "--allow-empty", "-m", "Change " + string.Join(", ", files.Select(f => f.Path)));
        await Git("push", "-q", "--force", At($"ops{_repositories}.git"), "HEAD:main");
        return (await Git("rev-parse", "HEAD")).Trim();
    }

    /// <summary>Creates a symbolic link in the working copy.</summary>
    public void Link(string target, string path) => File.CreateSymbolicLink(Path.Combine(Copy, path), target);

    /// <summary>Runs git in the working copy.</summary>
    public Task<string> Git(params string[] arguments) => Run("git", ["-C", Copy, .. arguments]);

    /// <summary>Returns the path of a file in the server's temporary folder.</summary>
    public string At(string name) => Path.Combine(_folder, name);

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
    public async Task<string> Run(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true, UseShellExecute = false };
        foreach (var role in (string[])["AUTHOR", "COMMITTER"])
            (start.Environment[$"GIT_{role}_NAME"], start.Environment[$"GIT_{role}_EMAIL"]) = ("Ann", "ann@ops.example");
        start.Environment["GIT_CONFIG_GLOBAL"] = "/dev/null";
        using var process = Process.Start(start)!;
        using var bound = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var error = process.StandardError.ReadToEndAsync(bound.Token);
        var output = await process.StandardOutput.ReadToEndAsync(bound.Token);
        await process.WaitForExitAsync(bound.Token);
        return process.ExitCode == 0 ? output
            : throw new InvalidOperationException($"{program} {string.Join(' ', arguments)}: {await error}{output}");
    }

    // Implements the subset of CGI (RFC 3875) that `git http-backend` needs.
    private async Task Answer(HttpContext context)
    {
        if (Login is not null && context.Request.Headers.Authorization != "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes(Login)))
        {
            (context.Response.StatusCode, context.Response.Headers.WWWAuthenticate) = (401, "Basic realm=\"git\"");
            return;
        }

        var start = new ProcessStartInfo("git", ["http-backend"]) { RedirectStandardInput = true, RedirectStandardOutput = true, UseShellExecute = false };
        foreach (var (name, value) in new (string, string?)[]
        {
            ("GIT_PROJECT_ROOT", _folder), ("GIT_HTTP_EXPORT_ALL", "1"), ("REQUEST_METHOD", context.Request.Method),
            ("PATH_INFO", context.Request.Path), ("QUERY_STRING", context.Request.QueryString.Value?.TrimStart('?')),
            ("CONTENT_TYPE", context.Request.ContentType), ("HTTP_CONTENT_ENCODING", context.Request.Headers.ContentEncoding),
            ("GIT_PROTOCOL", context.Request.Headers["Git-Protocol"]),
        }) start.Environment[name] = value ?? "";
        using var backend = Process.Start(start)!;
        await context.Request.Body.CopyToAsync(backend.StandardInput.BaseStream);
        backend.StandardInput.Close();
        using var output = new MemoryStream();
        await backend.StandardOutput.BaseStream.CopyToAsync(output);
        var bytes = output.ToArray();
        var end = bytes.AsSpan().IndexOf("\r\n\r\n"u8);
        foreach (var header in Encoding.ASCII.GetString(bytes, 0, end).Split("\r\n").Select(h => h.Split(": ", 2)))
        {
            if (header[0] == "Status") context.Response.StatusCode = int.Parse(header[1][..3], CultureInfo.InvariantCulture);
            else context.Response.Headers[header[0]] = header[1];
        }

        await context.Response.Body.WriteAsync(bytes.AsMemory(end + 4));
    }
}
