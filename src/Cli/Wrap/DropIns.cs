using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Cli.Wrap.Clouds;
using Cavra.Actors.Cli.Wrap.Dumps;
using Cavra.Actors.Cli.Wrap.Kube;
using Cavra.Actors.Cli.Wrap.Sql.MySql;
using Cavra.Actors.Cli.Wrap.Sql.Psql;
using Cavra.Actors.Cli.Wrap.Ssh;
using Cavra.Actors.Cli.Wrap.Terraform;
using Cavra.Actors.Runbooks.Clouds.Terraform;

namespace Cavra.Actors.Cli.Wrap;

/// <summary>A program that <c>cavra wrap</c> replaces.</summary>
/// <param name="TranslateAsync">Turns the program's arguments into a request.</param>
internal sealed record DropIn(string Name, Func<CallContext, string[], Task<WrappedCall>> TranslateAsync)
{
    /// <summary>Tells whether the arguments reach no target, so that the real program can have them.</summary>
    internal Func<string[], bool> IsOffline { get; init; } = words => words is ["--version" or "--help"];

    /// <summary>Answers a call that needs no worker, and returns its exit code. Returns null for any other call.</summary>
    internal Func<CliContext, string[], int?>? RunLocally { get; init; }

    /// <summary>Whether any failure stops the script's changes, even one that the real program could have had.</summary>
    internal bool StopsScriptOnFailure { get; init; }
}

/// <summary>The programs that every wrapper replaces.</summary>
internal static class DropIns
{
    internal static readonly DropIn[] All =
    [
        new("ssh", SshDropIn.TranslateAsync) { IsOffline = SshDropIn.IsOffline },
        new("scp", ScpDropIn.TranslateAsync),
        new("sftp", RefuseCopy),
        new("rsync", RefuseCopy) { IsOffline = words => !words.Any(IsRemotePath) },

        new("psql", PsqlDropIn.TranslateAsync) { IsOffline = PsqlDropIn.IsOffline },
        new("mysql", (context, words) => MySqlDropIn.TranslateAsync(context, "mysql", words)) { IsOffline = MySqlDropIn.IsOffline },
        new("mariadb", (context, words) => MySqlDropIn.TranslateAsync(context, "mariadb", words)) { IsOffline = MySqlDropIn.IsOffline },

        ForCluster("kubectl"),
        ForCluster("helm"),

        DumpDropIn.ForPostgres("pg_dump"),
        DumpDropIn.ForMySql("mysqldump"),
        DumpDropIn.ForMySql("mariadb-dump"),
    ];

    /// <summary>Any other program has a drop-in because a cloud lists it.</summary>
    internal static DropIn Find(string name) => All.FirstOrDefault(program => program.Name == name) ?? ForCloud(name);

    private static DropIn ForCloud(string name) => TerraformCommand.IsProgram(name)
        ? TerraformDropIn.Create(name)
        : new(name, (context, words) => CloudDropIn.TranslateAsync(context, name, words))
        {
            IsOffline = words => CloudPrograms.IsOffline(name, words),
        };

    private static DropIn ForCluster(string name) =>
        new(name, (context, words) => KubeDropIn.TranslateAsync(context, name, words)) { IsOffline = words => KubeArguments.IsOffline(name, words) };

    private static bool IsRemotePath(string word) => !word.StartsWith('-') && word.Split('/')[0].Contains(':', StringComparison.Ordinal);

    private static Task<WrappedCall> RefuseCopy(CallContext context, string[] words) => throw new CliFailureException(
        $"this program cannot work through Cavra, so nothing was sent. Copy single files with scp, or with: {CliExecutable.Name} cp FILE HOST:PATH");
}
