using System.Net;
using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>Serves the API and the console over HTTPS, in addition to the plain HTTP port.</summary>
/// <param name="CertificateFile">The PEM file with the certificate, followed by its intermediate CAs.</param>
/// <param name="Address">The address to listen on, or null for all IPv4 and IPv6 addresses.</param>
internal sealed record ApiTlsListener(string CertificateFile, string KeyFile, IPAddress? Address, int Port)
{
    private static readonly ConditionalWeakTable<LoadedCertificate, SslStreamCertificateContext> Chains = [];

    /// <summary>Returns null if HTTPS is not configured.</summary>
    /// <exception cref="SettingException">A setting is missing or invalid.</exception>
    public static ApiTlsListener? FromConfiguration(IConfiguration configuration, string currentDirectory)
    {
        if ((HostSettings.TlsCertificate.GetText(configuration) ?? HostSettings.TlsKey.GetText(configuration)) is null) return null;
        IPAddress? address = null;
        if (HostSettings.TlsAddress.GetText(configuration) is { } text && !IPAddress.TryParse(text, out address))
            throw HostSettings.TlsAddress.CreateInvalidValueException(text);
        return new(GetPath(HostSettings.TlsCertificate), GetPath(HostSettings.TlsKey), address, HostSettings.TlsPort.GetValue(configuration));

        string GetPath(Setting setting) => Path.GetFullPath(
            setting.GetText(configuration) ?? throw new SettingException(setting.VariableName, "is missing: set the certificate and the key together"),
            currentDirectory);
    }

    /// <summary>Keeps the metrics, which need no token, off the public port.</summary>
    public static Task HideMetricsAsync(HttpContext context, RequestDelegate next) =>
        context.Request.Path.StartsWithSegments("/metrics", StringComparison.OrdinalIgnoreCase)
        && context.Features.Get<ITlsHandshakeFeature>() is not null
            ? ProblemResponseWriter.WriteAsync(context, ApiError.NotFound, "Metrics are served on the plain HTTP port or on CAVRA_METRICS_ADDRESS.")
            : next(context);

    /// <summary>Loads the files, which are reloaded when they are renewed.</summary>
    /// <exception cref="SettingException">The files are unreadable or do not match.</exception>
    public CertificateFileMonitor LoadCertificate()
    {
        try
        {
            return new CertificateFileMonitor("api_port", CertificateFile, KeyFile, CertificateFile, TimeProvider.System, _ => null);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or IOException or UnauthorizedAccessException)
        {
            throw new SettingException(HostSettings.TlsCertificate.VariableName, $"({CertificateFile}, {KeyFile}) cannot be used: {e.Message}");
        }
    }

    /// <summary>Adds the listener. Call this after adding the worker port, which other code finds as the first HTTPS address.</summary>
    public void Listen(KestrelServerOptions kestrel, CertificateFileMonitor files)
    {
        if (Address is null) kestrel.ListenAnyIP(Port, Configure);
        else kestrel.Listen(Address, Port, Configure);

        void Configure(ListenOptions listen)
        {
            // The WebSocket endpoints accept only the HTTP/1.1 handshake.
            listen.Protocols = HttpProtocols.Http1;
            listen.UseHttps(new TlsHandshakeCallbackOptions
            {
                OnConnection = _ => ValueTask.FromResult(new SslServerAuthenticationOptions
                {
                    ServerCertificateContext = Chains.GetValue(
                        files.Current, static loaded => SslStreamCertificateContext.Create(loaded.Certificate, loaded.Authorities, offline: true)),
                }),
            });
        }
    }
}
