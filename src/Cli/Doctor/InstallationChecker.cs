using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Login;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Installation.Diagnostics;
using Cavra.Actors.Operations;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Doctor;

/// <summary>Checks the installation that the user is logged in to. The server decides which results the user may see.</summary>
internal static class InstallationChecker
{
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(5);

    internal static async Task<List<DiagnosticCheck>> RunChecksAsync(
        CliContext context, ApiConnectionSettings target, CancellationToken cancellationToken)
    {
        var server = ServerUrlParser.Format(target.BaseUrl);
        List<DiagnosticCheck> checks = [];
        if (await CheckCertificateAsync(context, target.BaseUrl, cancellationToken) is { } certificate) checks.Add(certificate);
        using var api = new ApiClient(target, context.Delay);
        try
        {
            var sentAt = context.Time.GetUtcNow();
            var response = await api.Client.Diagnostics.GetAsync(cancellationToken);
            var receivedAt = context.Time.GetUtcNow();
            var serverTime = response.Time ?? receivedAt;
            // The server read its clock at some moment during the request.
            var skew = serverTime < sentAt ? sentAt - serverTime : serverTime > receivedAt ? serverTime - receivedAt : TimeSpan.Zero;
            checks.Add(DiagnosticCheck.ForSuccess("api", $"{server} responds"));
            checks.Add(DiagnosticCheck.ForClock("clock", skew, "this machine and the server"));
            checks.AddRange(response.Checks.Select(ToCheck));
            checks.AddRange(await CheckChannelsAsync(context, api, cancellationToken));
        }
        catch (CliFailureException error) when (error.Code == ApiError.RestoreUnconfirmed)
        {
            checks.Add(new("restore", DiagnosticStatus.Failed, RestoreNames.HoldProblem, RestoreNames.ConfirmCommand + "  # on the server"));
        }
        catch (CliFailureException error)
        {
            var isRefused = error is LoginRequiredException || error.Details.Status is 401 or 403;
            checks.Add(new("api", DiagnosticStatus.Failed, error.Message,
                isRefused ? $"{context.CommandName} login {ShellQuoting.Quote(server)}"
                : target.IsDevelopment ? $"{context.CommandName} up"
                : "sudo cavra doctor  # on the server"));
        }

        return checks;
    }

    private static DiagnosticCheck ToCheck(DiagnosticCheckView check) =>
        new(check.Name, DiagnosticCheck.ParseStatus(check.Status), check.Detail, check.Has(nameof(check.Fix)) ? check.Fix : null)
        {
            Subject = check.Has(nameof(check.Subject)) ? check.Subject : null,
        };

    private static async Task<List<DiagnosticCheck>> CheckChannelsAsync(CliContext context, ApiClient api, CancellationToken cancellationToken)
    {
        const string name = "notifications";
        NotificationConnectorViewPage page;
        try
        {
            page = await api.Client.NotificationChannels.GetAsync(cancellationToken);
        }
        catch (CliFailureException error) when (error.Details.Status == 403)
        {
            return [new(name, DiagnosticStatus.Skipped, "only an admin can check the channels")];
        }

        var channels = page.Items.Where(channel => channel.Enabled).ToList();
        if (channels.Count == 0)
            return [new(name, api.Target.IsDevelopment ? DiagnosticStatus.Skipped : DiagnosticStatus.Warning,
                "there is no channel, so nobody is told about approvals or failures", $"{context.CommandName} notification channel add alerts")];
        return channels.ConvertAll(channel => (channel.Failed > 0
            ? new DiagnosticCheck(name, DiagnosticStatus.Warning, $"{channel.Failed} could not be delivered",
                $"{context.CommandName} notification list --connector {ShellQuoting.Quote(channel.Name)}  # shows each error")
            : DiagnosticCheck.ForSuccess(name, "no delivery has failed")) with
        { Subject = channel.Name });
    }

    /// <summary>Reads the expiry of the server's certificate. The handshake is then abandoned, so nothing is sent.</summary>
    private static async Task<DiagnosticCheck?> CheckCertificateAsync(CliContext context, Uri server, CancellationToken cancellationToken)
    {
        if (server.Scheme != Uri.UriSchemeHttps) return null;
        DiagnosticCheck? check = null;
#pragma warning disable MA0039 // The callback accepts no certificate.
        using var handler = new HttpClientHandler
        {
            ServerCertificateCustomValidationCallback = (_, certificate, _, _) =>
            {
                if (certificate is not null)
                    check = DiagnosticCheck.ForCertificate(server.Host, certificate.NotAfter.ToUniversalTime() - context.Time.GetUtcNow().UtcDateTime,
                        certificate.NotAfter - certificate.NotBefore, "sudo cavra setup  # on the server, with a new certificate; or renew the proxy's");
                return false;
            },
        };
#pragma warning restore MA0039
        using var http = new HttpClient(handler) { Timeout = HandshakeTimeout };
        try
        {
            using var response = await http.GetAsync(server, cancellationToken);
        }
        catch (Exception error) when (error is HttpRequestException or TaskCanceledException && !cancellationToken.IsCancellationRequested)
        {
            // The API check reports a server that cannot be reached.
        }

        return check;
    }
}
