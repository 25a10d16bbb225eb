using System.CommandLine;
using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Login;

namespace Cavra.Actors.Cli.Help;

/// <summary>Links to the manual that the selected server serves. Finding the server sends no request.</summary>
internal sealed class ManualLinks(CliContext context, ParseResult parsed)
{
    /// <summary>Where <c>cavra up</c> listens by default.</summary>
    private const string LocalServer = "http://127.0.0.1:8080";

    internal string GetIndexUrl() => FindServer() is { } server ? server + "/docs/" : $"{LocalServer}/docs/ (after `cavra up`)";

    /// <summary>Replaces each cited page, such as <c>docs/guides/hosts.md</c>, with its link. The user's own files keep their paths.</summary>
    internal string ReplacePaths(string text) => PagePathRegex.Replace(text, match =>
        parsed.Tokens.Any(token => token.Value.Contains(match.Value, StringComparison.Ordinal)) ? match.Value : FormatLink(match));

    /// <summary>Replaces each cited page with the words "the manual" and collects its link, which must not be wrapped with the text.</summary>
    internal string MovePathsTo(List<string> links, string text) => PagePathRegex.Replace(text, match =>
    {
        links.Add(FormatLink(match));
        return "the manual";
    });

    private string FormatLink(Match page) => $"{FindServer() ?? LocalServer}/{page.Groups["page"].Value}.html";

    private string? FindServer()
    {
        try
        {
            return ServerUrlParser.Format(new ConnectionResolver(context, ConnectionOptions.Read(parsed), "").SelectServer().Server);
        }
        catch (Exception e) when (e is CliFailureException or IOException or UnauthorizedAccessException)
        {
            // Help and error messages must be printed even if the configuration is missing or damaged.
            return null;
        }
    }

    private static BoundedRegex PagePathRegex => field ??= new(
        @"(?<=^|[\s(])(?<page>docs/((guides|reference|internals)/[a-z0-9-]+|concepts|getting-started))\.md\b",
        RegexOptions.ExplicitCapture);
}
