namespace Cavra.Actors.Silo.Notifications;

/// <summary>
/// The console's public URL: the configured one, or else the API's address once it is listening. Notifications wait for this URL, because
/// their links would otherwise be broken.
/// </summary>
public sealed class PublicAddress
{
    private readonly TaskCompletionSource<string> _known = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Creates the provider.</summary>
    /// <param name="configured">The configured URL, which takes precedence over the API's address.</param>
    public PublicAddress(Uri? configured)
    {
        if (configured is not null) Set(configured.ToString());
    }

    /// <summary>Completes with the URL, without a trailing slash.</summary>
    public Task<string> Known => _known.Task;

    /// <summary>Sets the URL, unless it has already been set.</summary>
    public void Set(string address) => _known.TrySetResult(address.TrimEnd('/'));
}
