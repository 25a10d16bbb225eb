namespace Cavra.Actors.Runbooks.StepConnectors.Http;

/// <summary>
/// The command of a step with <c>connector: http</c>, taken apart: <c>METHOD URL ["Name: value"...] [--json TEXT] [--status 200-299] [--token
/// VARIABLE] [--ca FILE] [--headers FILE]</c>.
/// </summary>
public sealed record HttpCall
{
    /// <summary>The option that keeps the headers of the answer.</summary>
    public const string HeaderOption = "--headers";

    private static readonly string[] Methods = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"];

    /// <summary>The method.</summary>
    public required string Method { get; init; }

    /// <summary>Where it goes.</summary>
    public required Uri Address { get; init; }

    /// <summary>Headers.</summary>
    public ImmutableArray<(string Name, string Value)> Headers { get; init; } = [];

    /// <summary>Body, sent as JSON, or null.</summary>
    public string? Json { get; init; }

    /// <summary>Lowest and highest status that count as success.</summary>
    public (int From, int To) Status { get; init; } = (200, 299);

    /// <summary>Variable that holds a bearer token, or null.</summary>
    public string? Token { get; init; }

    /// <summary>File with the certificates that the service's own must lead to; null for those that the machine trusts.</summary>
    public string? Authority { get; init; }

    /// <summary>File in the step's folder that takes the headers of the answer, or null.</summary>
    public string? HeaderFile { get; init; }

    /// <summary>Whether the request changes nothing, so that it may be made again.</summary>
    public bool OnlyReads => Method is "GET" or "HEAD";

    /// <summary>Whether a status counts as success.</summary>
    public bool Expects(int status) => status >= Status.From && status <= Status.To;

    /// <summary>Reads a command; null with a problem in words.</summary>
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
