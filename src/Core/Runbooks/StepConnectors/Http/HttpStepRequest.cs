namespace Cavra.Actors.Runbooks.StepConnectors.Http;

/// <summary>
/// The parsed command of a <c>connector: http</c> step: <c>METHOD URL ["Name: value"...] [--json TEXT] [--status 200-299] [--token
/// VARIABLE] [--ca FILE] [--headers FILE]</c>.
/// </summary>
public sealed record HttpStepRequest
{
    /// <summary>The option that saves the response headers to a file.</summary>
    public const string HeaderOption = "--headers";

    private static readonly string[] SupportedMethods = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"];

    public required string Method { get; init; }

    public required Uri Url { get; init; }

    public ImmutableArray<(string Name, string Value)> Headers { get; init; } = [];

    /// <summary>The JSON request body, or null.</summary>
    public string? JsonBody { get; init; }

    /// <summary>The inclusive range of status codes that indicate success.</summary>
    public (int From, int To) SuccessStatusRange { get; init; } = (200, 299);

    /// <summary>The name of the environment variable that holds a bearer token, or null.</summary>
    public string? TokenVariable { get; init; }

    /// <summary>The file of CA certificates used to verify the server, or null to use the system trust store.</summary>
    public string? CaFile { get; init; }

    /// <summary>The file in the step's working directory that receives the response headers, or null.</summary>
    public string? HeaderFile { get; init; }

    /// <summary>Whether the request is read-only and therefore safe to retry.</summary>
    public bool IsReadOnly => Method is "GET" or "HEAD";

    public bool IsSuccessStatus(int status) => status >= SuccessStatusRange.From && status <= SuccessStatusRange.To;

    /// <summary>Parses an HTTP step's command. If it is invalid, returns null and sets the error message.</summary>
    public static HttpStepRequest? Parse(IReadOnlyList<string> arguments, out string? problem)
    {
        problem = arguments.Count < 2 ? "The command must be a method and a URL, such as [GET, https://api-1:8443/health]."
            : !SupportedMethods.Contains(arguments[0])
                ? $"{arguments[0]} is not a supported method. Use one of {string.Join(", ", SupportedMethods)}."
            : !Uri.TryCreate(arguments[1], UriKind.Absolute, out var uri) || uri.Scheme is not ("http" or "https")
                ? $"{arguments[1]} is not an http or https URL."
            : uri.UserInfo.Length > 0 ? "The URL must not contain a password. Add a credential to the step and use --token."
            : CommandUrlValidator.ValidateUrlPath(arguments[1]);
        if (problem is not null)
            return null;
        var call = new HttpStepRequest { Method = arguments[0], Url = new Uri(arguments[1]) };
        for (var i = 2; i < arguments.Count && problem is null; i++)
        {
            var value = arguments[i].StartsWith("--", StringComparison.Ordinal) ? i + 1 < arguments.Count ? arguments[i + 1] : null : arguments[i];
            if (value is null)
                problem = $"{arguments[i]} needs a value.";
            else
                call = call.WithOptionOrHeader(arguments[i], value, ref problem);
            i += arguments[i].StartsWith("--", StringComparison.Ordinal) ? 1 : 0;
        }

        return problem is null ? call : null;
    }

    private HttpStepRequest WithOptionOrHeader(string argument, string value, ref string? problem)
    {
        switch (argument)
        {
            case "--json":
                return this with { JsonBody = value };
            case "--token":
                return this with { TokenVariable = value };
            case UrlRequestConnector.CaFileOption when value.Length > 0:
                return this with { CaFile = value };
            case HeaderOption when value.Length > 0 && !value.Contains('/', StringComparison.Ordinal):
                return this with { HeaderFile = value };
            case UrlRequestConnector.CaFileOption or HeaderOption:
                problem = $"{argument} requires a file name{(argument == HeaderOption ? " in the step's folder" : "")}.";
                return this;
            case "--status":
                var parts = value.Split('-');
                if (
                    parts.Length <= 2
                    && int.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var from)
                    && int.TryParse(parts[^1], NumberStyles.None, CultureInfo.InvariantCulture, out var to)
                    && from is >= 100 and <= 599
                    && to >= from
                )
                    return this with { SuccessStatusRange = (from, to) };
                problem = $"--status {value} is invalid. Use a status code such as 204 or a range such as 200-299.";
                return this;
        }

        var colon = value.IndexOf(':', StringComparison.Ordinal);
        if (argument.StartsWith("--", StringComparison.Ordinal))
            problem = $"{argument} is not a supported option. Supported options: --json, --status, --token, {UrlRequestConnector.CaFileOption}, "
                + $"{HeaderOption}.";
        else if (
            colon < 1
            || value.AsSpan().ContainsAny('\r', '\n')
            || value[..colon].Any(c => !char.IsAsciiLetterOrDigit(c) && c is not ('-' or '_'))
        )
            problem = $"{value} is not a valid header. Use the format 'Name: value', such as 'Accept: application/json'.";
        else
            return this with { Headers = Headers.Add((value[..colon], value[(colon + 1)..].Trim())) };
        return this;
    }
}
