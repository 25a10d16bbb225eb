namespace Cavra.Actors.Cli.Login;

/// <summary>Parses server URLs into one form, so that they can be compared.</summary>
internal static class ServerUrlParser
{
    internal static Uri Parse(string address) =>
        Uri.TryCreate(address.TrimEnd('/'), UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https"
            ? uri
            : throw new CliFailureException($"'{address}' is not a valid HTTP or HTTPS URL.", ExitCodes.Usage);

    /// <summary>Parses the server of <c>cavra login</c>. The scheme is optional and defaults to HTTPS.</summary>
    internal static Uri ParseForLogin(string address)
    {
        var uri = Parse(address.Contains("://", StringComparison.Ordinal) ? address : "https://" + address);
        return uri is { UserInfo: "", Query: "", Fragment: "" }
            ? uri
            : throw new CliFailureException("the server URL must not contain a user name, a query or a fragment.", ExitCodes.Usage);
    }

    internal static string Format(Uri server) => server.AbsoluteUri.TrimEnd('/');
}
