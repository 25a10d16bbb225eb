namespace Cavra.Actors.Runbooks.StepConnectors.Http;

/// <summary>
/// The parsed command of a <c>connector: http</c> step: <c>METHOD URL ["Name: value"...] [--json TEXT] [--status 200-299] [--token
/// VARIABLE] [--ca FILE] [--headers FILE]</c>.
/// </summary>
public sealed record HttpCall
{
    /// <summary>The option that saves the response headers to a file.</summary>
    public const string HeaderOption = "--headers";

    private static readonly string[] Methods = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"];

    public required string Method { get; init; }

    public required Uri Address { get; init; }

    public ImmutableArray<(string Name, string Value)> Headers { get; init; } = [];

    /// <summary>The JSON request body, or null.</summary>
    public string? Json { get; init; }

    /// <summary>The inclusive range of status codes that indicate success.</summary>
    public (int From, int To) Status { get; init; } = (200, 299);

    /// <summary>The name of the environment variable that holds a bearer token, or null.</summary>
    public string? Token { get; init; }

    /// <summary>The file of CA certificates used to verify the server, or null to use the system trust store.</summary>
    public string? Authority { get; init; }

    /// <summary>The file in the step's working directory that receives the response headers, or null.</summary>
    public string? HeaderFile { get; init; }

    /// <summary>Whether the request is read-only and therefore safe to retry.</summary>
    public bool OnlyReads => Method is "GET" or "HEAD";

    public bool Expects(int status) => status >= Status.From && status <= Status.To;

    /// <summary>Parses an HTTP step's command. If it is invalid, returns null and sets the error message.</summary>
    public static HttpCall? Read(IReadOnlyList<string> words, out string? problem)
    {
        problem = words.Count < 2 ? "The command must be a method and a URL, such as [GET, https://api-1:8443/health]."
            : !Methods.Contains(words[0]) ? $"{words[0]} is not a supported method. Use one of {string.Join(", ", Methods)}."
            : !Uri.TryCreate(words[1], UriKind.Absolute, out var at) || at.Scheme is not ("http" or "https")
                ? $"{words[1]} is not an http or https URL."
            : at.UserInfo.Length > 0 ? "The URL must not contain a password. Add a credential to the step and use --token."
            : AddressText.PathProblem(words[1]);
        if (problem is not null)
            return null;
        var call = new HttpCall { Method = words[0], Address = new Uri(words[1]) };
        for (var i = 2; i < words.Count && problem is null; i++)
        {
            var value = words[i].StartsWith("--", StringComparison.Ordinal) ? i + 1 < words.Count ? words[i + 1] : null : words[i];
            if (value is null)
                problem = $"{words[i]} needs a value.";
            else
                call = call.With(words[i], value, ref problem);
            i += words[i].StartsWith("--", StringComparison.Ordinal) ? 1 : 0;
        }

        return problem is null ? call : null;
    }

    private HttpCall With(string word, string value, ref string? problem)
    {
        switch (word)
        {
            case "--json":
                return this with { Json = value };
            case "--token":
                return this with { Token = value };
            case ServiceConnector.AuthorityOption when value.Length > 0:
                return this with { Authority = value };
            case HeaderOption when value.Length > 0 && !value.Contains('/', StringComparison.Ordinal):
                return this with { HeaderFile = value };
            case ServiceConnector.AuthorityOption or HeaderOption:
                problem = $"{word} requires a file name{(word == HeaderOption ? " in the step's folder" : "")}.";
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
                    return this with { Status = (from, to) };
                problem = $"--status {value} is neither a status such as 204 nor a range such as 200-299.";
                return this;
        }

        var colon = value.IndexOf(':', StringComparison.Ordinal);
        if (word.StartsWith("--", StringComparison.Ordinal))
            problem = $"{word} is not a supported option. Supported options: --json, --status, --token, {ServiceConnector.AuthorityOption}, "
                + $"{HeaderOption}.";
        else if (
            colon < 1
            || value.AsSpan().ContainsAny('\r', '\n')
            || value[..colon].Any(c => !char.IsAsciiLetterOrDigit(c) && c is not ('-' or '_'))
        )
            problem = $"{value} is not a valid header. Use a form such as Accept: application/json.";
        else
            return this with { Headers = Headers.Add((value[..colon], value[(colon + 1)..].Trim())) };
        return this;
    }
}
