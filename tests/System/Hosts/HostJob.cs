namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>A generated queue of commands that back up, delete and edit records. <c>@</c> stands for its directory.</summary>
/// <param name="Interference">What another program does during the approval.</param>
/// <param name="Fails">Whether the last change fails.</param>
internal sealed record HostJob(string[] Commands, string Interference, bool Fails)
{
    internal const string Setup = """
        for d in a b c; do mkdir -p @/$d; echo record $d-log >@/$d/log; echo record $d-data >@/$d/data; done; echo mode=old >@/conf
        """;

    internal static HostJob Generate(int seed)
    {
        var random = new Random(seed);
        string Pick(params string[] choices) => choices[random.Next(choices.Length)];

        var commands = new List<string>();
        foreach (var name in "abc"[..random.Next(1, 4)])
        {
            var path = $"@/{name}";
            commands.Add(Pick(
                $"cp -a {path} {path}.bak", $"cp {path}/data {path}.bak", $"cat {path}/data >>@/archive", $"install -m 644 {path}/data {path}.bak"));
            commands.Add(Pick(
                $"rm -r {path}", $"rm -rf {path} && mkdir {path}", $"truncate -s 0 {path}/data", $"find {path} -name data -delete", $"rm {path}/data",
                $"mv {path} {path}.old", "sudo systemctl restart consumer"));
        }

        var fails = seed % 2 == 1;
        var read = Pick("grep -c old @/conf", "diff /dev/null @/conf", "ls @/missing", "cat @/conf | grep old", "systemctl status missing", "cat @/conf");
        var edit = Pick("sed -i s/old/new/ @/conf", "echo mode=new >@/conf", "cp @/conf @/conf.bak && sed -i s/old/new/ @/conf");
        var failure = Pick(
            "sudo systemctl restart missing", $"{edit} && false", $"{edit}; curl -fsS http://localhost:1/", $"{edit} && test -e @/flag && touch @/done");
        commands.Add(fails ? failure : edit + Pick(" && ", "; ") + read);
        return new([.. commands], Pick("true", "echo record late >>@/a/log", "echo record late >@/a/new", "mv @/a/log @/a/log.1"), fails);
    }
}
