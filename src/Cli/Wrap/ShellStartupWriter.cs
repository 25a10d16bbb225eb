using Cavra.Actors.Cli.Wrap.State;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Wrap;

/// <summary>
/// Writes the files that bash and zsh read after the user's own. A profile can put the real programs first on the PATH, as macOS does, and
/// can export a removed key again.
/// </summary>
/// <param name="root">The directory for the files.</param>
/// <param name="programs">The directory of the drop-ins.</param>
internal sealed class ShellStartupWriter(CliContext context, string root, string programs)
{
    /// <summary>Lists the variables that an agent does not get, separated by spaces.</summary>
    internal const string RemovedVariable = "CAVRA_WRAP_REMOVED";

    private const string OwnZshVariable = "CAVRA_WRAP_ZDOTDIR";
    private const string ZshFolderName = "cavra-zsh";

    private static readonly string[] ZshFiles = [".zshenv", ".zprofile", ".zshrc", ".zlogin", ".zlogout"];

    private string ZshFolder => Path.Combine(root, ZshFolderName);

    /// <summary>Returns the variables that make the shells read the files.</summary>
    internal Dictionary<string, string?> Write()
    {
        var bash = Path.Combine(root, "bash-env");
        PrivateFile.WriteAtomically(bash, FormatBash(context.GetVariable("BASH_ENV")));
        foreach (var name in ZshFiles)
            PrivateFile.WriteAtomically(Path.Combine(ZshFolder, name), FormatZsh(name));

        var former = context.GetVariable("ZDOTDIR");
        var isNested = Path.GetFileName(former) == ZshFolderName;
        return new(StringComparer.Ordinal)
        {
            ["BASH_ENV"] = bash,
            ["ZDOTDIR"] = ZshFolder,
            [OwnZshVariable] = isNested ? context.GetVariable(OwnZshVariable) : former,
        };
    }

    private string FormatBash(string? former)
    {
        var inherited = former is null ? "" : $"[ ! -r {ShellQuoting.QuoteAlways(former)} ] || . {ShellQuoting.QuoteAlways(former)}\n";
        return inherited + FormatRepair(readsProfile: "shopt -q login_shell");
    }

    /// <summary>The user's files expect their own ZDOTDIR, and can change it. The system's zshrc derives the history file from it.</summary>
    private string FormatZsh(string name)
    {
        var folder = ShellQuoting.QuoteAlways(ZshFolder);
        return $$"""
            if [ -n "${{{OwnZshVariable}}-}" ]; then ZDOTDIR=${{OwnZshVariable}}; else unset ZDOTDIR; fi
            case ${HISTFILE-} in {{folder}}/*) HISTFILE=${ZDOTDIR:-$HOME}/${HISTFILE##*/} ;; esac
            [ ! -r "${ZDOTDIR:-$HOME}/{{name}}" ] || . "${ZDOTDIR:-$HOME}/{{name}}"
            export {{OwnZshVariable}}="${ZDOTDIR-}"
            export ZDOTDIR={{folder}}
            {{FormatRepair(readsProfile: "true")}}
            """;
    }

    private string FormatRepair(string readsProfile)
    {
        var folder = ShellQuoting.QuoteAlways(programs);
        return $$"""
            if [ -n "${{{WrapFolder.Variable}}-}" ]; then
              case $PATH in {{folder}}:*) ;; *) PATH={{folder}}:$PATH ;; esac
              if [ -n "${{{RemovedVariable}}-}" ] && {{readsProfile}}; then eval "unset ${{RemovedVariable}}"; fi
            fi

            """;
    }
}
