using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Cavra.Actors.Testing.Keys;

/// <summary>An HTTPS server on loopback whose certificate is from an intermediate CA. It answers every request with an empty JSON object.</summary>
public sealed class IntermediateCaServer : IAsyncDisposable
{
    private readonly X509Certificate2 _root = Issue("root", null, isCa: true);
    private readonly X509Certificate2 _intermediate;
    private readonly X509Certificate2 _leaf;
    private readonly WebApplication _app;

    private IntermediateCaServer()
    {
        _intermediate = Issue("intermediate", _root, isCa: true);
        _leaf = Issue("server", _intermediate, isCa: false);
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listener => listener.UseHttps(https =>
        {
            https.ServerCertificate = _leaf;
            https.ServerCertificateChain = [_intermediate];
        })));
        _app = builder.Build();
        _app.Run(context => context.Response.WriteAsync("{}", context.RequestAborted));
    }

    public Uri Address => new(_app.Urls.Single());

    public static async Task<IntermediateCaServer> StartAsync()
    {
        var server = new IntermediateCaServer();
        await server._app.StartAsync();
        return server;
    }

    /// <summary>Returns the CA <c>root</c> or <c>intermediate</c>, or else a sibling of the intermediate with the same name.</summary>
    public string GetCaPem(string name)
    {
        using var sibling = Issue("intermediate", _root, isCa: true);
        return (name switch { "root" => _root, "intermediate" => _intermediate, _ => sibling }).ExportCertificatePem();
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _leaf.Dispose();
        _intermediate.Dispose();
        _root.Dispose();
    }

    private static X509Certificate2 Issue(string name, X509Certificate2? issuer, bool isCa)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var issuerKey = issuer?.GetECDsaPrivateKey();
        var request = new CertificateRequest("CN=" + name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isCa, false, 0, true));
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        var now = DateTimeOffset.UtcNow;
        using var certificate = request.Create(issuer?.SubjectName ?? request.SubjectName, X509SignatureGenerator.CreateForECDsa(issuerKey ?? key),
            now.AddDays(-1), now.AddDays(1), RandomNumberGenerator.GetBytes(8));
        return certificate.CopyWithPrivateKey(key);
    }
}
