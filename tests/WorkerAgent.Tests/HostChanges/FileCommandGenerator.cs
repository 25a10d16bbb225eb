namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>Generates file trees, and commands that change them. <c>@</c> stands for the tree's folder.</summary>
internal sealed class FileCommandGenerator(Random random, bool isRoot)
{
    private static readonly string[] Files = ["a", "b", "-c $x", "d/e", "d/größe", "g/a"];
    private static readonly string[] Links = ["hard", "link", "d/absolute", "to-d/e"];
    private static readonly string[] Missing = ["new", "d/new", "g/new"];

    internal string CreateTreeScript()
    {
        var script = new List<string> { "rm -rf ./*; mkdir d g" };
        script.AddRange(Files.Select(file => $"printf '{CreateContent()}' >'./{file}'"));
        script.Add($"ln './{Pick(Files)}' hard; ln -s './{Pick(Files)}' link; ln -s '@/{Pick(Files)}' d/absolute; ln -s d to-d; ln -s gone dangling");
        script.Add($"chown -Rh {ChangeHostsFixture.DeployId}:{ChangeHostsFixture.DeployId} {(isRoot ? $"'./{Pick(Files)}'" : ".")}");
        script.Add($"chgrp {ChangeHostsFixture.DeployId} g; chmod {Pick("755", "2755")} g");
        script.Add($"chmod {Pick("600", "640", "755", "444", "664")} './{Pick(Files)}'; setfacl -m u:65534:rw './{Pick(Files)}'");
        script.Add($"setfattr -n user.note -v kept './{Pick(Files)}'; touch -d '2020-01-02 03:04:05.678' ./a ./b d/e g/a");
        return string.Join('\n', script);
    }

    internal string CreateScript() => string.Join(" && ", Enumerable.Range(0, 1 + random.Next(2)).Select(_ => CreateCommand()));

    private string CreateCommand() => random.Next(14) switch
    {
        0 or 1 => $"sed {Pick("-i", "-i.bak", "-E -i -e")} '{Pick("s/1/one/", "$a added", "1d", "s/^key/# &/")}' {PickExisting()}",
        2 => $"echo value {random.Next(9)} {Pick(">", ">>")} {PickAny()}",
        3 => $"{Pick(@"printf '%s\n' x y", "echo -n z")} | tee {Pick("", "-a")} {PickAny()} >/dev/null",
        4 or 5 => $"cp {Pick("", "-p", "-a", "-f")} {PickExisting()} {PickDestination()}",
        6 => $"mv {PickExisting()} {PickDestination()}",
        7 => $"install {Pick("", "-m 644", isRoot ? "-o nobody -g deploy" : "-m 600")} {PickExisting()} {PickDestination()}",
        8 => Pick($"ln -sfn {Pick("b", "@/d")} {Pick(PickAny(), "@/to-d")}", $"ln -f '@/{Pick(Files)}' {PickDestination()}"),
        9 => $"rm -f {PickAny()}",
        10 => Pick("mkdir -p @/d/x/y", "mkdir -m 755 @/g/x", $"mkdir -p @/n && cp {PickExisting()} @/n", $"install -D {PickExisting()} @/n/m/f"),
        11 => $"touch {PickAny()}",
        12 => Pick($"chmod {Pick("600", "+x", "go-r", "u=rw,g=r", "0755", "g+w")} {PickExisting()}", $"chmod {Pick("751", "g+s")} @/d"),
        _ => $"chown {(isRoot ? Pick("nobody", "deploy:deploy", "-h 0:65534") : "deploy:deploy")} {PickExisting()}",
    };

    private string CreateContent() => string.Concat(Enumerable.Range(0, 1 + random.Next(12)).Select(line => $@"key{line} = {random.Next(20)}\n"));

    private string PickExisting() => $"'@/{Pick([.. Files, .. Links])}'";

    private string PickAny() => $"'@/{Pick([.. Files, .. Links, .. Missing, "dangling"])}'";

    private string PickDestination() => random.Next(5) == 0 ? Pick("@/d", "@/g/", "@/to-d") : PickAny();

    private string Pick(params string[] choices) => choices[random.Next(choices.Length)];
}
