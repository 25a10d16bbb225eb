namespace Cavra.Actors.Runbooks.StepConnectors.Mcp;

/// <summary>
/// The parsed command of a <c>connector: mcp</c> step: <c>ADDRESS TOOL --definition DIGEST [--json TEXT] [--token VARIABLE] [--ca
/// FILE]</c>.
/// </summary>
/// <param name="ServerUrl">The URL of the MCP server.</param>
/// <param name="DefinitionDigest">The digest of the approved tool definition (see <see cref="McpToolDigest"/>).</param>
/// <param name="ArgumentsJson">The tool's arguments, as a JSON object.</param>
/// <param name="TokenVariable">The name of the environment variable that holds a bearer token, or null.</param>
public sealed record McpStepRequest(Uri ServerUrl, string Tool, string DefinitionDigest, string ArgumentsJson, string? TokenVariable)
{
    private const string UsageMessage =
        "The command must be a server URL, a tool name and the tool's definition digest, such as [https://tools.example/mcp, close_alert, "
            + "--definition, sha256:...].";
    private static readonly ImmutableArray<string> SupportedOptions = ["--definition", "--json", "--token", UrlRequestConnector.CaFileOption];

    /// <summary>The file of CA certificates used to verify the server, or null to use the system trust store.</summary>
    public string? CaFile { get; init; }

    /// <summary>Parses an MCP step's command. If it is invalid, returns null and sets the error message.</summary>
    public static McpStepRequest? Parse(IReadOnlyList<string> arguments, out string? problem)
    {
        var options = new Dictionary<string, string>(StringComparer.Ordinal);
        problem =
            arguments.Count < 2 ? UsageMessage
            : !Uri.TryCreate(arguments[0], UriKind.Absolute, out var uri) || uri.Scheme is not ("http" or "https")
                ? $"{arguments[0]} is not an http or https URL."
            : uri.UserInfo.Length > 0 ? "The URL must not contain a password. Add a credential to the step and use --token."
            : arguments[1].Length is 0 or > 128 || arguments[1].Any(c => !char.IsAsciiLetterOrDigit(c) && c is not ('_' or '-' or '.' or '/'))
                ? $"{arguments[1]} is not a valid tool name."
            : CommandUrlValidator.ValidateUrlPath(arguments[0]);
        for (var i = 2; i < arguments.Count && problem is null; i += 2)
        {
            if (!SupportedOptions.Contains(arguments[i]))
                problem = $"{arguments[i]} is not a supported option. Supported options: {string.Join(", ", SupportedOptions)}.";
            else if (i + 1 == arguments.Count) problem = $"{arguments[i]} needs a value.";
            else if (!options.TryAdd(arguments[i], arguments[i + 1])) problem = $"{arguments[i]} is specified twice.";
        }

        var definition = options.GetValueOrDefault("--definition", "");
        if (problem is null && !McpToolDigest.IsWellFormed(definition))
            problem =
                "--definition must be the digest of the approved tool definition: sha256: followed by 64 hex digits. To get it, run `cavra runbook "
                    + "tools ADDRESS`.";
        var json = options.GetValueOrDefault("--json", "{}");
        if (problem is null && !IsJsonObject(json))
            problem = "The value of --json is not a JSON object.";
        return problem is not null
            ? null
            : new McpStepRequest(new Uri(arguments[0]), arguments[1], definition, json, options.GetValueOrDefault("--token"))
            {
                CaFile = options.GetValueOrDefault(UrlRequestConnector.CaFileOption),
            };
    }

    private static bool IsJsonObject(string json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            return document.RootElement.ValueKind == JsonValueKind.Object;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
