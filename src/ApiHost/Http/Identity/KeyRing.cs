using System.Collections.Frozen;
using System.Net;
using Microsoft.IdentityModel.Tokens;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>
/// The issuer's public keys, from a JWKS file or URL (setting <c>CAVRA_JWKS</c>). An unknown key id makes it look again, at most once in 30 s, so
/// that a key rotation needs no restart and forged ids cost the issuer nothing. Once an hour the keys are read again anyway: a key that the issuer
/// withdrew ends here too.
/// </summary>
internal sealed partial class KeyRing(string source, HttpClient http, TimeProvider time, ILogger<KeyRing> logger) : IDisposable
{
    private const int MaxDocument = 1 << 18;
    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Refresh = TimeSpan.FromHours(1);
    private readonly SemaphoreSlim _loading = new(1, 1);
    private volatile FrozenDictionary<string, SecurityKey> _keys = FrozenDictionary<string, SecurityKey>.Empty;
    private long _loadedAtTicks;

    /// <summary>Sets the limits of the client that downloads the keys.</summary>
    public static void ConfigureClient(HttpClient client) =>
        (client.MaxResponseContentBufferSize, client.Timeout) = (MaxDocument, TimeSpan.FromSeconds(5));

    /// <summary>Loads the keys at start.</summary>
    /// <remarks>An issuer that is away stops no start.</remarks>
    /// <exception cref="InvalidOperationException">The document cannot be had or holds no usable key; the message says which setting.</exception>
    public async Task Load(CancellationToken cancellationToken)
    {
        try
        {
            _keys = IssuerKeys.Read(await Fetch(cancellationToken));
        }
        catch (Exception e) when (IsPassing(e) && !cancellationToken.IsCancellationRequested)
        {
            // Runs wait for this host, and need no token: it starts, and the first token asks again.
            ReloadFailed(source, e.Message);
            return;
        }
        catch (Exception e) when (e is IOException or HttpRequestException or FormatException or UnauthorizedAccessException or TaskCanceledException)
        {
            throw new InvalidOperationException($"failed to read the identity provider's keys from {source} (setting CAVRA_JWKS): {e.Message}", e);
        }

        if (_keys.Count == 0) throw new InvalidOperationException($"{source} (setting CAVRA_JWKS) contains no ES256 or RS256 key with a key ID");
        Interlocked.Exchange(ref _loadedAtTicks, time.GetUtcNow().UtcTicks);
    }

    /// <summary>A key by its id; null when the issuer has none.</summary>
    public async ValueTask<SecurityKey?> Find(string keyId, CancellationToken cancellationToken)
    {
        if (_keys.TryGetValue(keyId, out var key))
        {
            // Nobody waits for it: the key is good until the issuer says otherwise.
            if (IsOlderThan(Refresh) && _loading.CurrentCount > 0) _ = Reload(Refresh, CancellationToken.None);
            return key;
        }

        await Reload(LookAgain, cancellationToken);
        return _keys.GetValueOrDefault(keyId);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        http.Dispose();
        _loading.Dispose();
    }

    private bool IsOlderThan(TimeSpan age) => time.GetUtcNow().UtcTicks - Interlocked.Read(ref _loadedAtTicks) >= age.Ticks;

    // Who comes while another asks waits for the answer. A source that fails is asked again no sooner than one that answers.
    private async Task Reload(TimeSpan age, CancellationToken cancellationToken)
    {
        if (!IsOlderThan(age)) return;
        await _loading.WaitAsync(cancellationToken);
        try
        {
            if (!IsOlderThan(age)) return;
            _keys = IssuerKeys.Read(await Fetch(cancellationToken));
            Interlocked.Exchange(ref _loadedAtTicks, time.GetUtcNow().UtcTicks);
        }
        catch (Exception e) when (e is not OperationCanceledException || !cancellationToken.IsCancellationRequested)
        {
            Interlocked.Exchange(ref _loadedAtTicks, time.GetUtcNow().UtcTicks);
            ReloadFailed(source, e.Message);
        }
        finally
        {
            _loading.Release();
        }
    }

    // A path that the server does not have is a wrong setting; a server that is away or busy is not.
    private static bool IsPassing(Exception e) =>
        e is TaskCanceledException
            or HttpRequestException { StatusCode: null or >= HttpStatusCode.InternalServerError or HttpStatusCode.TooManyRequests };

    private async Task<string> Fetch(CancellationToken cancellationToken)
    {
        if (!Uri.TryCreate(source, UriKind.Absolute, out var uri) || uri.IsFile)
            return await File.ReadAllTextAsync(uri?.LocalPath ?? source, cancellationToken);
        if (uri.Scheme is not ("https" or "http"))
            throw new FormatException("only https and http URLs are supported");
        return await http.GetStringAsync(uri, cancellationToken);
    }
}
