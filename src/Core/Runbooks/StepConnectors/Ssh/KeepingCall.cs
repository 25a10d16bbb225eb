using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>
/// The command by which a host shows the files that a step keeps: it lists them, or sends the one that a variable names. So it is one script for all
/// files of a step, which a certificate can allow.
/// </summary>
public static class KeepingCall
{
    /// <summary>The variable: empty, or a name as the list has it.</summary>
    public const string Wanted = "CAVRA_KEPT";

    // The fifth word of the long list is the size.
    private const string SizeFunction = """cavra_size() { set -- $(ls -dn "$1"); printf '%s' "$5"; }""";

    /// <summary>It runs as the step's own command ran there, as the account that logs in.</summary>
    public static ConnectorCall Of(PlannedStep step, PlannedHost host, string nonce)
    {
        var script = step.Keep.Any(KeptFile.IsExtended) ? BuildExtendedScript(step.Keep) : BuildPlainScript(step.Keep);
        var planned = step with { Files = default, HostValues = default, Credentials = [new CredentialUse("", Wanted, 0)] };
        return new ConnectorCall(planned, new StepCommand { Argv = [script], Shell = true }, host, nonce);
    }

    /// <summary>Must not change: a certificate allows this exact text, and earlier workers and API hosts build it too.</summary>
    private static string BuildPlainScript(ImmutableArray<string> patterns) => $$"""
        {{SizeFunction}}
        for cavra_file in {{string.Join(' ', patterns.Select(name => "./" + name))}}; do
          if [ ! -f "$cavra_file" ] || [ -L "$cavra_file" ]; then continue; fi
          if [ -z "${{Wanted}}" ]; then printf '%s %s\n' "$(cavra_size "$cavra_file")" "$cavra_file"; fi
          if [ "${{Wanted}}" = "$cavra_file" ]; then cat "$cavra_file"; exit; fi
        done
        """;

    /// <summary>POSIX shells have no globstar, so each part of a pattern becomes a function that calls the next part's function.</summary>
    private static string BuildExtendedScript(ImmutableArray<string> patterns)
    {
        var script = new StringBuilder($$"""
            {{SizeFunction}}
            cavra_folder() { case "$1" in */.|*/..) return 1;; esac; [ -d "$1" ] && [ ! -L "$1" ]; }
            cavra_file() {
              if [ ! -f "$1" ] || [ -L "$1" ]; then return 0; fi
              if [ -z "${{Wanted}}" ]; then printf '%s %s\n' "$(cavra_size "$1")" "$1"; fi
              if [ "${{Wanted}}" = "$1" ]; then cat "$1"; exit; fi
            }

            """);
        foreach (var (number, pattern) in patterns.Index())
        {
            var parts = KeptFile.SplitPattern(pattern);
            foreach (var (at, part) in parts.Index())
            {
                var (self, next) = ($"cavra_{number}_{at}", $"cavra_{number}_{at + 1}");
                var isDeep = part == KeptFile.AnyDepth;
                var action = at == parts.Length - 1
                    ? "cavra_file \"$cavra_path\""
                    : $"if cavra_folder \"$cavra_path\"; then {(isDeep ? self : next)} \"$cavra_path\"; fi";
                var first = isDeep ? $"{next} \"$1\"; " : "";
                script.Append($"{self}() {{ {first}for cavra_path in \"$1\"/{QuotePart(isDeep ? "*" : part)}; do {action}; done; }}\n");
            }

            script.Append($"cavra_{number}_0 .\n");
        }

        return script.ToString();
    }

    /// <summary>Quotes everything except the wildcards.</summary>
    private static string QuotePart(string part) =>
        string.Join('*', part.Split('*').Select(text => string.Join('?', text.Split('?').Select(ShellQuoting.QuoteAlways))));
}
