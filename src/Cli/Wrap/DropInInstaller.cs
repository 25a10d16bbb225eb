using System.Runtime.Versioning;
using System.Security.Cryptography;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Cli.Wrap.Processes;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Wrap;

/// <summary>
/// Writes the drop-in programs to the user's cache. They stay, or a process that outlives its wrapper would find the real programs next on
/// its PATH. In a temporary directory, an agent's sandboxed command could replace them, and so run code outside its sandbox.
/// </summary>
internal static class DropInInstaller
{
    /// <summary>Returns the directory of the programs, and the environment variables that select them.</summary>
    [UnsupportedOSPlatform("windows")]
    internal static (string Programs, Dictionary<string, string?> Variables) Install(CliContext context, string[] names)
    {
        var launcher = FormatLauncher();
        var settings = string.Join('\0', [launcher, context.GetVariable("BASH_ENV") ?? "", .. names]);
        var variant = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(settings)));
        var root = Path.Combine(FindCache(context), variant[..16]);
        var programs = Path.Combine(root, RealPrograms.DropInFolderName);
        foreach (var name in names)
        {
            // Other wrappers use the same files, so each appears complete and executable. A shell would otherwise go on to the real program.
            var draft = Path.Combine(programs, $".{name}.{Guid.NewGuid():N}");
            PrivateFile.WriteAtomically(draft, $"#!/bin/sh\n{launcher} {name} \"$@\"\n");
            File.SetUnixFileMode(draft, UnixFileMode.UserRead | UnixFileMode.UserExecute);
            File.Move(draft, Path.Combine(programs, name), overwrite: true);
        }

        if (programs.Contains(Path.PathSeparator, StringComparison.Ordinal) || !NativeProcess.CanExecute(Path.Combine(programs, names[0])))
            throw new CliFailureException($"programs cannot run from {programs}. Set XDG_CACHE_HOME to a directory without a colon or noexec.");
        var variables = new ShellStartupWriter(context, root, programs).Write();
        variables["PATH"] = $"{programs}{Path.PathSeparator}{context.GetVariable("PATH") ?? "/usr/bin:/bin"}";
        return (programs, variables);
    }

    private static string FindCache(CliContext context)
    {
        var cache = context.GetVariable("XDG_CACHE_HOME")
            ?? Path.Combine(context.GetVariable("HOME") ?? throw new CliFailureException("`cavra wrap` needs HOME or XDG_CACHE_HOME."), ".cache");
        return Path.GetFullPath(Path.Combine(cache, "cavra", "wrap"), context.CurrentDirectory);
    }

    private static string FormatLauncher()
    {
        var program = Environment.ProcessPath!;
        string[] words = Path.GetFileName(program) == "dotnet" ? [program, Path.Combine(AppContext.BaseDirectory, "Cavra.Actors.Cli.dll")] : [program];

        // A call ends without the runtime's shutdown, which would leave the debugger's pipes behind.
        var setting = ManagedCliLauncher.IsManagedProcess ? "export DOTNET_EnableDiagnostics=0\n" : "";
        return $"{setting}exec {ShellQuoting.FormatCommand([.. words, DropInCall.Argument])}";
    }
}
