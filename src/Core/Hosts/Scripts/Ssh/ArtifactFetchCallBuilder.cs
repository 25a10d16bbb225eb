using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Scripts.Ssh;

/// <summary>
/// Builds the remote command that collects a step's artifacts. It either lists the files or sends the one named in a variable. Using one
/// script for all files lets a single certificate allow it.
/// </summary>
public static class ArtifactFetchCallBuilder
{
    /// <summary>
    /// The environment variable that selects the file to send, by its listed name. If it is empty, the script lists the files.
    /// </summary>
    public const string SelectedFileVariable = "CAVRA_KEPT";

    // The fifth field of the `ls -dn` output is the file size.
    private const string SizeFunction = """cavra_size() { set -- $(ls -dn "$1"); printf '%s' "$5"; }""";

    /// <summary>
    /// Creates the call that lists or fetches artifacts on a host. It runs in the same location as the step's command, as the login user.
    /// </summary>
    public static ConnectorCall CreateCall(PlannedStep step, PlannedHost host, string nonce)
    {
        var script = BuildScript(step.Keep);
        var planned = step with { Files = default, HostValues = default, Credentials = [new CredentialUse("", SelectedFileVariable, 0)] };
        return new ConnectorCall(planned, new StepCommand { Argv = [script], Shell = true }, host with { LoginProfile = false }, nonce);
    }

    /// <summary>POSIX shells have no globstar, so each pattern segment becomes a function that calls the next segment's function.</summary>
    private static string BuildScript(ImmutableArray<string> patterns)
    {
        var script = new StringBuilder($$"""
            {{SizeFunction}}
            cavra_folder() { case "$1" in */.|*/..) return 1;; esac; [ -d "$1" ] && [ ! -L "$1" ]; }
            cavra_file() {
              if [ ! -f "$1" ] || [ -L "$1" ]; then return 0; fi
              if [ -z "${{SelectedFileVariable}}" ]; then printf '%s %s\n' "$(cavra_size "$1")" "$1"; fi
              if [ "${{SelectedFileVariable}}" = "$1" ]; then cat "$1"; exit; fi
            }

            """);
        foreach (var (number, pattern) in patterns.Index())
        {
            var parts = KeptFile.SplitPattern(pattern);
            foreach (var (index, part) in parts.Index())
            {
                var (self, next) = ($"cavra_{number}_{index}", $"cavra_{number}_{index + 1}");
                var isDeep = part == KeptFile.AnyDepth;
                var action = index == parts.Length - 1
                    ? "cavra_file \"$cavra_path\""
                    : $"if cavra_folder \"$cavra_path\"; then {(isDeep ? self : next)} \"$cavra_path\"; fi";
                var first = isDeep ? $"{next} \"$1\"; " : "";
                script.Append($"{self}() {{ {first}for cavra_path in \"$1\"/{QuoteExceptWildcards(isDeep ? "*" : part)}; do {action}; done; }}\n");
            }

            script.Append($"cavra_{number}_0 .\n");
        }

        return script.ToString();
    }

    /// <summary>Shell-quotes a pattern segment, leaving the <c>*</c> and <c>?</c> wildcards unquoted.</summary>
    private static string QuoteExceptWildcards(string part) =>
        string.Join('*', part.Split('*').Select(text => string.Join('?', text.Split('?').Select(ShellQuoting.QuoteAlways))));
}
