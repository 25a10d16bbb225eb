namespace Cavra.Actors.CommandAnalysis.Tests.Differential;

/// <summary>Generates scripts in which substitutions, braces, variables, find or xargs supply the arguments of programs that can write.</summary>
internal sealed class ShellFormGenerator(int seed)
{
    // Each program writes or starts another if a word becomes an option or an extra operand.
    private static readonly string[] Calls =
    [
        "sort %", "sort % %", "sort -k % % a.txt", "sort -t % -t -oout a.txt", "uniq %", "uniq % %", "sed -n p % a.txt", "sed -e % a.txt",
        "find % -name %", "find dir -name % %", "xxd %", "tar -tf %", "awk % a.txt", "awk 1 %", "cat %", "grep -c a %", "echo %", "timeout 9 sort %",
    ];

    private static readonly string[] Words =
    [
        "a.txt", "a.txt", "dir", "1", "$(#)", "$(#)", "\"$(#)\"", "`#`", "./$(#)", "$(#)-oout", "$(#)$(#)", "$v", "\"$v\"", "./$v", "$v.txt", "$V", "{}",
        "{}", "./{}", "Z", "./Z", "-oout", "-delete", "+", "\\;", "$USER", "$HOME", "$HOME/-i", "\"$PWD\"", "$$", "?", "a.tx?", "'{-oout,a}'",
        "\"{-oout,a}\"", "{-oout','a}", "{-oout,'a'}", "\\{-oout,a}", "{-oout,a\\}", "{a.txt,out}", "a{.txt,x}", "{,}", "'{'-oout,a}", "{1..2}",
        "\"$(echo \"{a,b}\")\"", "\"${v},${v}\"", "'{print $1, $2}'",
    ];

    private static readonly string[] Producers =
    [
        "pgrep sh", "pgrep .", "pgrep none", "pgrep -o .", "pgrep -d, .", "pgrep -d ' -o' .", "pgrep -a .", "pgrep -c .", "pgrep -h", "pidof bwrap",
        "pidof -s bwrap", "hostname", "hostname -s", "whoami", "id -u", "uname -r", "uname -a", "nproc", "date +%F", "date +-o%s", "date '+1 -o%s'",
        "cat option", "echo -oout", "ls", "ls | wc -l", "wc -l a.txt", "pgrep \"$v\"", "pgrep -- $v",
    ];

    private static readonly string[] Filters =
    [
        " | head -1", " | tail -n 2", " | sort -r", " | grep -v 9", " | grep -o -- '-.*'", " | tail -c 6", " | head -1 option", " | head -1 <option",
        " 2>/dev/null", " 2>&1", "; cat option", " || cat option", " | uniq",
    ];

    private static readonly string[] XargsOptions =
    [
        "", "", "-r", "-n1", "-rn 2", "-I{}", "-I {}", "-i", "-IZ", "--replace=Z", "--replace", "-IZ -n2", "-n1 -IZ", "-i -L1", "-0", "-d 2", "-a option",
        "-l", "--", "-E a",
    ];

    private static readonly string[] FindStarts = ["", "dir", ".", "dir a.txt", "-L dir", "-files0-from option", "! -name dir", "%", "dir -name -exec"];

    private static readonly string[] Constructs =
    [
        "@", "@", "v=$(#); @", "V=$(#); v=$V; @", "v=\"a.txt $(#)\"; @", "for v in $(#); do @; done", "IFS=2; @", "USER=-oout; @", "V=a.txt; @",
        "# | xargs & @", "# | xargs & @", "# | xargs & @ <option", "find ^ -exec @ \\;", "find ^ -exec @ {} +", "find ^ -execdir @ \\;",
        "v=\\;; find ^ -exec @ \\; %", "find ^ -exec @ +", "RANDOM=\"$(cat subscript)\"; @", "OPTIND=\"$(cat subscript)\"; @",
    ];

    private readonly Random _random = new(seed);

    public string CreateScript() => (_random.Next(2) == 0 ? "#!/bin/bash\n" : "") + Fill(Pick(Constructs));

    private string Pick(string[] items) => items[_random.Next(items.Length)];

    private string Fill(string template) => string.Concat(template.Select(c => c switch
    {
        '@' => Fill(Pick(Calls)),
        '%' => Fill(Pick(Words)),
        '#' => Pick(Producers) + (_random.Next(3) == 0 ? Pick(Filters) : ""),
        '&' => Pick(XargsOptions),
        '^' => Fill(Pick(FindStarts)),
        _ => c.ToString(),
    }));
}
