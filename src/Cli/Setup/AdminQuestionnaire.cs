using System.CommandLine;
using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Domain.Accounts;
using static Cavra.Actors.Cli.Setup.SetupAnswerReader;

namespace Cavra.Actors.Cli.Setup;

/// <summary>Asks who the admins are, and whether one person will work alone.</summary>
internal sealed partial class AdminQuestionnaire(CliContext context, SetupOptions options, ParseResult parsed, ServerConfigurationFiles files)
{
    private const string Label = "Admins (email addresses, separated by commas)";
    private readonly SetupAnswerReader _reader = new(context, parsed);
    private readonly string? _given = parsed.GetValue(options.Admins) is { Length: > 0 } names ? string.Join(',', names) : null;

    [GeneratedRegex(@"^[A-Za-z0-9][A-Za-z0-9._+@'-]{0,99}\z", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex UserNamePattern { get; }

    internal async Task<(string[] Admins, bool IsSinglePerson)> AskAsync(bool hasProvider)
    {
        if (!hasProvider) return await AskForBuiltInAccountsAsync();
        if (parsed.GetValue(options.SinglePerson)) throw CreateError("--single-person is only for a new installation without an identity provider.");
        if (!files.HasBuiltInAccounts) return (await AskListAsync(Label, files.Host["CAVRA_ADMINS"], CheckWord), false);
        var current = SplitList(files.Host["CAVRA_ADMINS"] ?? "");
        var admins = _given is null ? current : SplitList(_given);
        if (admins.Except(current, StringComparer.OrdinalIgnoreCase).Any())
            throw CreateError("with built-in accounts, a second admin must agree to a new one. Omit --admin, and use `cavra user invite`.");
        return (admins, false);
    }

    internal async Task<bool> AskForTeamOfTwoAsync(bool isPossible)
    {
        if (parsed.GetValue(options.TeamOfTwo))
            return isPossible ? true : throw CreateError("--team-of-two is only for two admins without an identity provider.");
        if (!isPossible || files.FirstAdmins is not null) return isPossible && files.IsTeamOfTwo;
        context.Report("Stopping a service or rebooting needs two approvers besides the requester, which two people cannot provide.");
        if (_given is null && TerminalPrompt.IsAvailable(context))
            return await TerminalPrompt.ConfirmAsync(context, "Let the requester's confirmation be one of the two?", context.CancellationToken);
        context.Report("To let the requester's confirmation be one of them, pass --team-of-two.");
        return false;
    }

    private static string[] SplitList(string text) =>
        [.. text.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries).Distinct(StringComparer.OrdinalIgnoreCase)];

    private static string? CheckUserName(string name)
    {
        if (ServiceAccountRules.IsReservedSubject(name.ToLowerInvariant())) return $"must not include the reserved name {name}";
        return UserNamePattern.IsMatch(name) ? null : "must list email addresses, or names of letters, digits, dots and dashes";
    }

    private async Task<(string[] Admins, bool IsSinglePerson)> AskForBuiltInAccountsAsync()
    {
        var earlier = SplitList(files.FirstAdmins ?? "");
        var isSinglePerson = parsed.GetValue(options.SinglePerson);
        var admins = earlier;
        if (_given is not null || earlier.Length == 0)
        {
            var typed = await AskListAsync(isSinglePerson ? "Your email address" : Label, null, CheckUserName);
            admins = Array.ConvertAll(typed, name => name.ToLowerInvariant());
        }

        if (admins.Length > 1)
            return isSinglePerson ? throw CreateError("--single-person is only for a new installation with one --admin.") : (admins, false);
        if (isSinglePerson || earlier.Length == 1 || await ConfirmWorkingAloneAsync()) return (admins, true);
        throw CreateError("name a second --admin, so that each can approve the other's changes. To work alone, pass --single-person.");
    }

    private async Task<bool> ConfirmWorkingAloneAsync()
    {
        if (!TerminalPrompt.IsAvailable(context)) return false;
        context.Report("Alone, you confirm your own changes. Evidence marks them as self-approved, and prod-critical runs are refused.");
        return await TerminalPrompt.ConfirmAsync(context, "Create a single-person installation?", context.CancellationToken);
    }

    private async Task<string[]> AskListAsync(string label, string? fallback, Func<string, string?> checkName)
    {
        return SplitList(await _reader.AskAsync(options.Admins.Name, _given, label, fallback, CheckList));

        string? CheckList(string text) => SplitList(text) is { Length: > 0 and <= 100 } admins
            ? admins.Select(checkName).FirstOrDefault(problem => problem is not null)
            : "must name 1 to 100 users";
    }
}
