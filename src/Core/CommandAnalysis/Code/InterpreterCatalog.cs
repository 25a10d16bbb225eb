using System.Collections.Frozen;
using static Cavra.Actors.CommandAnalysis.Code.CodeLanguage;

namespace Cavra.Actors.CommandAnalysis.Code;

/// <summary>
/// Lists the programs that read code from an argument. Runbook validation, input substitution and command analysis all use this table, so
/// add new programs only here. A name may end in a version, such as <c>python3.11</c>.
/// </summary>
internal static class InterpreterCatalog
{
    private const string PositionalHint = "pass it as an argument after the code, as in [{1}, ..., \"{0}\"], and read it from the argument list";
    private const string QuotedHint = "put the value inside a string literal in the code, such as '{0}'";
    private const string ShellHint =
        "write {0} in the script as a standalone argument, not inside a comment, here-document or arithmetic expression";

    private static readonly InterpreterSyntax PosixShell = new(Shell,
        "pass the value as a script argument, as in [{1}, -c, 'echo \"$1\"', {1}, \"{0}\"], or write {0} in the script as a standalone argument",
        Code: "c", CodeIsFlag: true, Values: "oO", ValueOptions: ["--rcfile", "--init-file"],
        EndsAtOperand: true, ReadsStdin: true);

    private static readonly InterpreterSyntax OtherShell = new(Other, "use sh, or pass it as an argument after the code", Code: "cC",
        CodeOptions: ["--command", "--init-command"], EndsAtOperand: true, ReadsStdin: true);

    private static readonly InterpreterSyntax Perl = new(Other, "write [{1}, -e, 'print $ARGV[0]', --, \"{0}\"]", Code: "eEMm", Values: "Ix",
        Attached: "0iFlCDV", EndsAtOperand: true, ReadsStdin: true);

    private static readonly InterpreterSyntax Node = new(Other, "write [{1}, -e, 'console.log(process.argv[1])', --, \"{0}\"]", Code: "ep",
        CodeOptions: ["--eval", "--print", "-pe"], Values: "r", ValueOptions: ["--require", "--import"], EndsAtOperand: true, ReadsStdin: true);

    private static readonly InterpreterSyntax Awk = new(Other, "write [{1}, -v, \"value={0}\", '{ print value }']", Code: "e",
        CodeOptions: ["--source"],
        Files: "fE", Values: "vFWil", ValueOptions: ["--assign", "--field-separator", "--include", "--load"], Operands: CodeOperands.First,
        EndsAtOperand: true);

    private static readonly InterpreterSyntax SedSyntax = new(Sed, "put the value in the replacement part of s/pattern/{0}/", Code: "e",
        CodeOptions: ["--expression"], Files: "f", Values: "l", Attached: "i", ValueOptions: ["--line-length"], Operands: CodeOperands.First);

    private static readonly InterpreterSyntax MySql = new(BackslashSql, QuotedHint, Code: "e", CodeOptions: ["--execute", "--init-command"],
        Values: "DhPSu",
        Attached: "p", ReadsStdin: true);

    private static readonly InterpreterSyntax ClickHouse = new(
        BackslashSql, QuotedHint, Code: "q", CodeOptions: ["--query"], Values: "hud", ReadsStdin: true);

    private static readonly InterpreterSyntax JqSyntax = new(Jq, "write [{1}, --arg, value, \"{0}\", '. == $value']", Files: "f", Values: "L",
        ValueOptions: ["--indent"], PairOptions: ["--arg", "--argjson", "--slurpfile", "--rawfile"], Operands: CodeOperands.First);

    private static readonly InterpreterSyntax Editor = new(Other, PositionalHint, Code: "cS", CodeOptions: ["--cmd"], PlusIsCode: true);

    private static readonly InterpreterSyntax SwitchUser = new(Shell, ShellHint, Code: "c", CodeOptions: ["--command", "--session-command"],
        Values: "gGswu", ValueOptions: ["--shell", "--group", "--supp-group", "--user"]);

    private static readonly InterpreterSyntax ParallelSsh = new(
        Shell, ShellHint, Operands: CodeOperands.Joined, Values: "wxlfgtuhHpoe", EndsAtOperand: true);

    private static readonly InterpreterSyntax SshSyntax = new(
        Shell, ShellHint, Code: "oF", Values: "BbcDEeIiJLlmOpPQRSWw", CustomParser: ShellCommandArgumentParser.ParseSshArguments);

    private static readonly InterpreterSyntax AllOperandsAreCode = new(Other, "", Operands: CodeOperands.All);

    private static readonly FrozenDictionary<string, InterpreterSyntax> Table = new (string Names, InterpreterSyntax Row)[]
    {
        // Shells, and programs that pass a string to a shell.
        ("sh bash dash ash ksh mksh zsh rbash yash", PosixShell),
        ("csh tcsh fish nu", OtherShell),
        ("pwsh", new(Other, PositionalHint, CodeOptions: ["-Command", "-command", "-c", "-CommandWithArgs", "-EncodedCommand"], Values: "f",
            EndsAtOperand: true, ReadsStdin: true)),
        ("su runuser", SwitchUser),
        ("script", new(Shell, ShellHint, Code: "c", CodeOptions: ["--command"], Values: "BEIOTmo")),
        ("vagrant", new(Shell, ShellHint, Code: "c", CodeOptions: ["--command"])),
        ("gcloud", new(Shell, ShellHint, CodeOptions: ["--command"])),
        ("az", new(Shell, ShellHint, CodeOptions: ["--scripts"])),
        ("npx", new(Shell, ShellHint, Code: "c", CodeOptions: ["--call"], EndsAtOperand: true)),
        ("eval", new(Shell, ShellHint, Operands: CodeOperands.Joined)),
        ("trap", new(Shell, ShellHint, Operands: CodeOperands.First)),
        ("hyperfine", new(Shell, ShellHint, CodeOptions: ["--prepare", "--setup", "--cleanup", "--conclude"], Values: "wmMrSLn",
            Operands: CodeOperands.All)),
        ("pdsh clush dsh pssh parallel-ssh", ParallelSsh),
        ("ssh slogin autossh dbclient", SshSyntax),
        ("flock", new(Shell, ShellHint, CustomParser: ShellCommandArgumentParser.ParseFlockArguments)),
        ("watch", new(Shell, ShellHint, CustomParser: ShellCommandArgumentParser.ParseWatchArguments)),
        ("parallel", new(Shell, "pass the value after the ::: separator", CustomParser: ShellCommandArgumentParser.ParseParallelArguments)),
        ("env", new(Other, "pass the command as separate arguments, not as a single string", Code: "S", CodeOptions: ["--split-string"], Values: "uC",
            EndsAtOperand: true)),
        ("alias let", AllOperandsAreCode),

        // Languages.
        ("python", new(Other, "write [{1}, -c, 'import sys; print(sys.argv[1])', \"{0}\"]", Code: "c", Files: "m", Values: "WX",
            EndsAtCode: true, EndsAtOperand: true, ReadsStdin: true)),
        ("perl raku", Perl),
        ("ruby", new(Other, "write [{1}, -e, 'puts ARGV[0]', --, \"{0}\"]", Code: "er", Values: "ICE", Attached: "0iFKTWx", EndsAtOperand: true,
            ReadsStdin: true)),
        ("node nodejs bun", Node),
        ("deno", new(Other, PositionalHint, CodeAfter: "eval")),
        ("php", new(Other, "write [{1}, -r, 'echo $argv[1];', --, \"{0}\"]", Code: "rBREd", Files: "fF", Values: "czSt", EndsAtOperand: true,
            ReadsStdin: true)),
        ("lua", new(Other, "write [{1}, -e, 'print(arg[1])', \"{0}\"]", Code: "el", EndsAtOperand: true, ReadsStdin: true)),
        ("luajit", new(Other, PositionalHint, Code: "elj", EndsAtOperand: true, ReadsStdin: true)),
        ("Rscript", new(Other, PositionalHint, Code: "e", EndsAtOperand: true)),
        ("julia", new(Other, PositionalHint, Code: "eEL", CodeOptions: ["--eval", "--print", "--load"], EndsAtOperand: true, ReadsStdin: true)),
        ("guile", new(Other, PositionalHint, Code: "c", EndsAtOperand: true, ReadsStdin: true)),
        ("elixir", new(Other, PositionalHint, Code: "e", CodeOptions: ["--eval", "--rpc-eval"], EndsAtOperand: true)),
        ("erl", new(Other, PositionalHint, CodeOptions: ["-eval"])),
        ("groovy", new(Other, PositionalHint, Code: "e", EndsAtOperand: true)),
        ("tclsh", new(Other, PositionalHint, EndsAtOperand: true, ReadsStdin: true)),
        ("expect", new(Other, "use a script file that reads [lindex $argv 0]", Code: "c", Files: "f", EndsAtOperand: true, ReadsStdin: true)),
        ("awk gawk mawk nawk original-awk", Awk),
        ("sed gsed", SedSyntax),
        ("jq gojq jaq", JqSyntax),
        ("make", new(Other, "make expands $(shell ...) in its arguments", CodeOptions: ["--eval"], Values: "CfIoWE", Attached: "jl",
            Operands: CodeOperands.All)),
        ("dc", new(Other, PositionalHint, Code: "e", Files: "f")),
        ("gnuplot", new(Other, PositionalHint, Code: "e")),

        // Data stores.
        ("psql", new(CodeLanguage.Sql, QuotedHint + ", or write psql -v value={0} with :'value' in a here-document", Code: "c",
            CodeOptions: ["--command"], Files: "f", Values: "dFhLopPRTUv", ReadsStdin: true,
            ValueOptions: ["--dbname", "--host", "--port", "--username", "--set", "--variable", "--output", "--pset"])),
        ("mysql mariadb", MySql),
        ("sqlite3", new(CodeLanguage.Sql, QuotedHint, CodeOptions: ["-cmd", "--cmd"], ValueOptions: ["-separator", "-nullvalue", "-newline", "-init"],
            Operands: CodeOperands.Rest)),
        ("duckdb", new(CodeLanguage.Sql, QuotedHint, CodeOptions: ["-cmd", "-c", "-s"], Operands: CodeOperands.Rest)),
        ("cqlsh", new(CodeLanguage.Sql, QuotedHint, Code: "e", CodeOptions: ["--execute"], Values: "ukpf")),
        ("trino", new(CodeLanguage.Sql, QuotedHint, CodeOptions: ["--execute"])),
        ("clickhouse-client clickhouse-local clickhouse", ClickHouse),
        ("beeline", new(BackslashSql, QuotedHint, Code: "e", Values: "unpdf")),
        ("hive", new(BackslashSql, QuotedHint, Code: "e", Files: "f")),
        ("sqlcmd", new(Other, "sqlcmd expands $(name) and runs lines that start with !!", Code: "Qqv", Values: "SUPdio")),
        ("usql", new(Other, PositionalHint, Code: "c")),
        ("influx", new(Other, PositionalHint, CodeOptions: ["-execute", "--execute"])),
        ("mongosh", new(Other, "pass it as an environment variable with 'env' and read it from process.env", CodeOptions: ["--eval"])),
        ("mongo", new(Other, "", CodeOptions: ["--eval"])),
        ("redis-cli", new(Other, "pass the value after the numkeys argument of EVAL, and read it from ARGV[1]", Values: "hpasnrid", CodeAfter: "eval",
            EndsAtOperand: true)),
        ("rabbitmqctl", new(Other, PositionalHint, CodeAfter: "eval")),

        // Programs that accept an embedded language or a command line in an option.
        ("gdb", new(Other, PositionalHint, CodeOptions: ["-ex", "-iex", "--ex", "--eval-command", "--init-eval-command"],
            ValueOptions: ["-x", "-p", "--pid"])),
        ("lldb", new(Other, PositionalHint, Code: "oOkK", CodeOptions: ["--one-line", "--one-line-before-file"], Values: "pnfs")),
        ("vim vi nvim ex view", Editor),
        ("less", new(Other, PositionalHint, PlusIsCode: true)),
        ("emacs", new(Other, PositionalHint, CodeOptions: ["--eval", "--execute", "-eval"])),
        ("tmux", new(Other, "", Code: "c", Values: "fLSTtsnFxy", Operands: CodeOperands.All)),
        ("screen", new(Other, "", Values: "ScTtpeh", Operands: CodeOperands.All)),
        ("tar", new(Other, "", Code: "IF", CodeOptions: ["--to-command", "--checkpoint-action", "--use-compress-program",
            "--rsh-command", "--info-script", "--new-volume-script"], Values: "fCTXbgLV")),
        ("rsync", new(Other, "", Code: "e", CodeOptions: ["--rsh", "--rsync-path"], Values: "fTBM")),
        ("sort", new(Other, "", CodeOptions: ["--compress-program"], Values: "kotST")),
        ("split", new(Shell, ShellHint, CodeOptions: ["--filter"], Values: "abClnt")),
        ("tcpdump", new(Other, "", Code: "z", Values: "BcCEFGijMrsTVwWy")),
        ("nc", new(Other, "", Code: "ec", CodeOptions: ["--exec", "--sh-exec", "--lua-exec"], Values: "IiOPpqsTVWwXx")),
        ("ncat", new(Other, "", Code: "ec", CodeOptions: ["--exec", "--sh-exec", "--lua-exec"], Values: "gipsdmwx")),
        ("socat", AllOperandsAreCode),
        ("git", new(Other, "", Code: "c", Values: "C", EndsAtOperand: true)),
        ("wget", new(Other, "", Code: "e", CodeOptions: ["--execute", "--use-askpass"], Values: "oaiBtOTwQPUlADIXR")),
        ("lftp", new(Other, "", Code: "ce", Files: "f", Values: "pu")),
        ("smbclient", new(Other, "", Code: "c", CodeOptions: ["--command"], Values: "UIpWD")),
        ("ansible", new(Other, "Ansible expands {{ }} in this argument", Code: "ae", CodeOptions: ["--args", "--extra-vars"],
            Values: "ihmMtufBPl")),
        ("ansible-playbook", new(Other, "Ansible expands {{ }} in this argument", Code: "e", CodeOptions: ["--extra-vars"], Values: "ihMtufl")),
        ("salt", new(Other, "", Operands: CodeOperands.Rest, Values: "tbG")),
    }.SelectMany(entry => entry.Names.Split(' ').Select(name => KeyValuePair.Create(name, entry.Row))).ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>All interpreters by program name, exposed for tests.</summary>
    public static IEnumerable<KeyValuePair<string, InterpreterSyntax>> All => Table;

    /// <summary>Returns the syntax for a program name without its directory, or null if the program is not an interpreter.</summary>
    public static InterpreterSyntax? FindByProgram(string program) =>
        Table.GetValueOrDefault(program) ?? Table.GetValueOrDefault(program.TrimEnd('0', '1', '2', '3', '4', '5', '6', '7', '8', '9', '.', '-'));

    /// <summary>Returns whether the program is a shell that takes a script after <c>-c</c>.</summary>
    public static bool IsShell(string program) => FindByProgram(program) is { } syntax && (syntax == PosixShell || syntax == OtherShell);
}
