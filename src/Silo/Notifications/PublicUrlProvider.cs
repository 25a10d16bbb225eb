namespace Cavra.Actors.Silo.Notifications;

/// <summary>
/// The console's public URL: the configured one, or else the API's address once it is listening. Notifications wait for this URL, because
/// their links would otherwise be broken.
/// </summary>
public sealed class PublicUrlProvider
{
    private readonly TaskCompletionSource<string> _url = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Creates the provider.</summary>
    /// <param name="configuredUrl">The configured URL, which takes precedence over the API's address.</param>
    public PublicUrlProvider(Uri? configuredUrl)
    {
        if (configuredUrl is not null) SetUrlIfUnset(configuredUrl.ToString());
    }

    /// <summary>Completes with the URL, without a trailing slash.</summary>
    public Task<string> UrlTask => _url.Task;

    /// <summary>Sets the URL, unless it has already been set.</summary>
    public void SetUrlIfUnset(string address) => _url.TrySetResult(address.TrimEnd('/'));
}
