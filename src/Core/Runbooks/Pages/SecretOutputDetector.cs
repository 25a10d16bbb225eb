using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>Recognizes the commands in a Markdown document that print secrets. Their output would be stored with the run.</summary>
internal static partial class SecretOutputDetector
{
    public static bool PrintsSecret(string script)
    {
        var secretVariables = new HashSet<string>(StringComparer.Ordinal);
        var secretFiles = new HashSet<string>(StringComparer.Ordinal);
        bool UsesSecret(string text) => VariableRegex().Matches(text).Any(variable => secretVariables.Contains(variable.Groups["name"].Value));
        foreach (var line in MarkdownRunbookHeuristics.GetCommandLines(script.Replace("|\n", "| ", StringComparison.Ordinal)))
        {
            if (SecretCommandRegex.IsMatch(line))
                return true;
            foreach (var call in KubectlCallRegex.Matches(line).Where(m => ReadsSecret(m.Groups["arguments"].Value)))
            {
                // A variable that is assigned a Secret's value is encrypted, and masked in later steps.
                if (CaptureRegex.Match(line[..call.Index]) is { Success: true } capture)
                    secretVariables.Add(capture.Groups["name"].Value);
                else if (!IsConsumed(line[(call.Index + call.Length)..]) && !FileRedirectionRegex.IsMatch(call.Value))
                    return true;
                else if (TargetFileRegex.Match(line, call.Index) is { Success: true } target)
                    secretFiles.Add(target.Groups["file"].Value.Trim('"', '\''));
            }

            if (secretVariables.Count + secretFiles.Count == 0)
                continue;
            secretVariables.UnionWith(AssignmentRegex.Matches(line).Where(m => UsesSecret(m.Value)).Select(m => m.Groups["name"].Value).ToList());
            if (EchoRegex.Matches(line).Any(echo => !IsConsumed(line[echo.Index..]) && UsesSecret(echo.Value))
                || ViewerRegex.Matches(line).Any(viewer => !IsConsumed(line[viewer.Index..]) && viewer.Value.Split(' ')
                    .Any(word => secretFiles.Contains(word.Trim('"', '\'')) || secretVariables.Contains(word))))
                return true;
        }

        return false;
    }

    private static bool ReadsSecret(string arguments) => SecretSubcommandRegex.IsMatch(arguments)
        || (GetSecretRegex.IsMatch(arguments) && ContentOptionRegex.IsMatch(arguments));

    /// <summary>Returns whether the rest of a pipeline sends its input to a file or a program instead of printing it.</summary>
    private static bool IsConsumed(string rest) => ConsumerRegex.IsMatch(rest.Split([";", "&&", "||"], 2, StringSplitOptions.None)[0]);

    private static BoundedRegex SecretCommandRegex => field ??= new(
        @"\b(kubectl|oc)\b.*\bget\s+secrets?\b.*\s(-o|--output)|\b(vault\s+(read|kv\s+get)|credhub\s+get|pass\s+show|gopass\s+show|get-secret-value|secrets\s+versions\s+access)\b"
            + @"|^(sudo\s+)?(env|printenv)\s*$|\bcat\b[^<>|]*(id_rsa|id_ed25519|\.pem|\.key|/shadow|\.env|credentials|kubeconfig)\b|\bgit-crypt\b",
        RegexOptions.ExplicitCapture);

    // The arguments end at an operator that is outside of quotes and templates.
    private static BoundedRegex KubectlCallRegex => field ??= new(
        @"(\b(kubectl|oc)\b|(?<![\w./-])k(?= )|\$\{?KUBECTL\}?)(?<arguments>(?>'[^']*'|""[^""]*""|\{\{.*?\}\}|[^|;&)`])*)",
        RegexOptions.ExplicitCapture);

    private static BoundedRegex GetSecretRegex => field ??= new(
        @"\sget\b.*(?<!\s(-n|--namespace|-l|--context))\s[""']?([\w.]+,)*secrets?(\.v1\.?)?([,/\s""']|$)",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture);

    // Every output format except a table of names can contain a Secret's data. So can the HTTP log at a high verbosity.
    private static BoundedRegex ContentOptionRegex => field ??= new(
        @"\s((-A?o|--output)(?![=\s]*[""']?(name|wide)\b)|--template|--?v[=\s]*([89]|\d\d))", RegexOptions.ExplicitCapture);

    private static BoundedRegex SecretSubcommandRegex => field ??= new(
        @"\s(view-secret|create\s+token|(sa|serviceaccounts)\s+(get|new)-token|whoami\s+(-t|--show-token))\b|\s--raw[=\s]\S*/secrets\b"
            + @"|\sconfig\s+view\b.*\s--(raw|flatten)\b|\sextract\b(?=.*\ssecrets?[/\s]).*\s--to[=\s]-(\s|$)"
            + @"|\s(create|patch|apply|label|annotate|replace|delete)\s+secrets?\b.*\s(-o|--output)(?![=\s]*name\b)", RegexOptions.ExplicitCapture);

    private static BoundedRegex CaptureRegex => field ??= new(@"\b(?<name>\w+)=""?(\$\(|`)[^()`]*$", RegexOptions.ExplicitCapture);

    private static BoundedRegex FileRedirectionRegex => field ??= new(@"\s1?>>?\s*(?!/dev/(std|tty|fd))[\w/.~$""']", RegexOptions.ExplicitCapture);

    private static BoundedRegex ConsumerRegex => field ??= new(
        @"\|\s*((kubectl|oc)\b.*\s(apply|create|replace)\b|kubeseal\b|wc\b|sha\d+sum\b|openssl\s+x509\b|.*--password-stdin)"
        + @"|\s1?>>?\s*(?!/dev/(std|tty|fd))[\w/.~$""']", RegexOptions.ExplicitCapture);

    private static BoundedRegex EchoRegex => field ??= new(@"(?<![$]\()\b(echo|printf)\s[^|;&]*|<<<[^|;&]*", RegexOptions.ExplicitCapture);

    private static BoundedRegex TargetFileRegex => field ??= new(@"\s1?>>?\s*(?!/dev/)(?<file>[^\s;&|]+)", RegexOptions.ExplicitCapture);

    private static BoundedRegex AssignmentRegex => field ??= new(
        @"\b(?<name>\w+)=(""?\$\((echo|printf|base64|jq)\s[^()]*|""[^""]*|[^\s;]*)", RegexOptions.ExplicitCapture);

    // Matches a program that prints the file or the variable that it is given.
    private static BoundedRegex ViewerRegex => field ??= new(
        @"(?<![$]\()(?<![\w./-])(cat|head|tail|base64|jq|printenv)\s[^|;&]*", RegexOptions.ExplicitCapture);

    [GeneratedRegex(@"\$\{?(?<name>\w+)", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex VariableRegex();
}
