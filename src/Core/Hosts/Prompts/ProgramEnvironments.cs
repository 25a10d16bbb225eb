using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Spelling;

namespace Cavra.Actors.Hosts.Prompts;

/// <summary>Knows which variables a program reads. An unknown program is taken to read all of them.</summary>
internal static class ProgramEnvironments
{
    private const int FamilyLength = 4;

    private static readonly FrozenSet<string> Builtins = WordSet.FromText("""
        : [ break cd continue declare dirs echo exit export false kill let local mapfile popd printf pushd pwd read readarray readonly return set
        shopt test true type typeset umask unset wait
        """);

    private static readonly FrozenSet<string> SystemTools = WordSet.FromText("""
        (write) chgrp chmod chown cp doas find gunzip gzip install killall ln mkdir mv pkill rm rmdir sed service sudo systemctl tar tee touch
        truncate unzip xargs
        """);

    // Even their reads depend on the PATH, or on variables of any name.
    private static readonly FrozenSet<string> EnvironmentReaders = WordSet.FromText("""
        bundle cargo composer docker-compose gem go java node npm perl php pip pip3 printenv python python3 ruby whereis which yarn
        """);

    private static readonly FrozenSet<string> ServerClients =
        WordSet.FromText("psql pg_isready mysql mariadb mysqladmin mariadb-admin redis-cli kubectl helm oc docker aws vault consul etcdctl");

    private static readonly FrozenSet<string> CommonSettings =
        WordSet.FromText("TZ LANG LANGUAGE HOME IFS CDPATH GLOBIGNORE POSIXLY_CORRECT TIME_STYLE BLOCK_SIZE");

    public static bool IsBuiltin(string name) => Builtins.Contains(name);

    public static bool IsServerClient(string program) => ServerClients.Contains(program);

    public static bool AffectsEveryCommand(string name) => CommonSettings.Contains(name) || name.StartsWith("LC_", StringComparison.Ordinal);

    public static bool ReadsEverything(AnalyzedCommand call)
    {
        var words = call.Arguments.Select(word => word.Text).ToArray();
        if (BecomeInvocation.IsSudoOrDoas(call.Program))
            return call.BecomeUser is null || words.TakeWhile(word => word is not ("sed" or "grep")).Any(KeepsEnvironment);
        if (call.BecomeUser is not null)
            return false;
        return (call.Program, words) switch
        {
            ("env" or "set" or "export" or "declare", [] or ["-p"]) or ("docker" or "podman", ["compose", ..]) => true,
            ("awk" or "gawk" or "jq" or "yq", _) when words.Any(word => word.Contains("env", StringComparison.OrdinalIgnoreCase)) => true,
            _ when EnvironmentReaders.Contains(call.Program) => true,
            _ => !call.AppearsReadOnly && !IsBuiltin(call.Path) && !SystemTools.Contains(call.Path),
        };
    }

    /// <summary>Most programs name their variables after themselves, as in <c>GIT_DIR</c> and <c>KUBECONFIG</c>.</summary>
    public static bool Reads(string program, string name)
    {
        if (name.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase))
            return program is "curl" or "wget" or "git" or "apt" or "apt-get" || IsServerClient(program);
        if (!ReadOnlyVariableRules.IsProgramName(name) && !ReadOnlyVariableRules.Settings.Contains(name))
            return name == "PATH" && program is "type" or "command";
        string[] others = program switch
        {
            "psql" or "pg_isready" => ["PG"],
            "mariadb" or "mariadb-admin" => ["MYSQL"],
            "helm" or "oc" => ["KUBE"],
            "curl" or "wget" or "openssl" => ["SSL_"],
            _ => [],
        };
        var own = program.Length < FamilyLength ? program + "_" : program[..FamilyLength];
        // A step has no terminal, so it starts neither pagers nor editors.
        return !name.EndsWith("PAGER", StringComparison.Ordinal) && !name.EndsWith("EDITOR", StringComparison.Ordinal)
            && others.Append(own.ToUpperInvariant()).Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal));
    }

    private static bool KeepsEnvironment(string option) =>
        option.StartsWith("--preserve-env", StringComparison.Ordinal)
        || (option is ['-', not '-', ..] && option.Contains('E', StringComparison.Ordinal));
}
