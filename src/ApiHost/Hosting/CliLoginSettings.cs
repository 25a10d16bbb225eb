namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>The OAuth client that <c>cavra login</c> uses. The server publishes all of these values without authentication.</summary>
internal sealed record CliLoginSettings(string ClientId, string? PublicSecret, string Scope, string RedirectUri, string Prompt)
{
    /// <summary>Returns the settings, or null if CLI login is not configured.</summary>
    public static CliLoginSettings? FromConfiguration(IConfiguration configuration)
    {
        if (HostSettings.CliClientId.GetText(configuration) is not { } clientId) return null;
        var redirectUri = HostSettings.CliRedirectUri.GetText(configuration)!;
        if (!Uri.TryCreate(redirectUri, UriKind.Absolute, out var uri)
            || uri is not { Scheme: "http", Host: "127.0.0.1" or "localhost", UserInfo: "", Query: "", Fragment: "" })
            throw HostSettings.CliRedirectUri.CreateInvalidValueException(redirectUri);
        var prompt = HostSettings.CliPrompt.GetText(configuration)!;
        if (prompt is not ("consent" or "login" or "select_account")) throw HostSettings.CliPrompt.CreateInvalidValueException(prompt);
        return new(clientId, HostSettings.CliPublicSecret.GetText(configuration), HostSettings.CliScope.GetText(configuration)!, redirectUri, prompt);
    }
}
