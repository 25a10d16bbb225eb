using Cavra.Actors.Clouds;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.Folders;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Presets.TeamPlanFixture;

namespace Cavra.Actors.Presets;

/// <summary>Tests which transfers of a runbook can start on a cloud. No command runs.</summary>
public sealed class CloudTransferTests
{
    private const string Digest = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";
    private const string Folder = $"folder: {{path: site, size: 1, sha256: '{Digest}'}}";
    private const string Producer = "{id: a, target: cloud/aws, command: [aws, s3, ls], outputs: [{name: one}, {name: all, type: list}]}";

    [Theory]
    [InlineData("\"$PWD\"")]
    [InlineData("$(pwd)/")]
    [InlineData("`pwd`")]
    [InlineData("~")]
    [InlineData("\"$HOME\"")]
    [InlineData("/work")]
    [InlineData("/work/site")]
    [InlineData("''")]
    [InlineData("\"$UNKNOWN\"")]
    [InlineData("\"${UNKNOWN:-s3://a}\"")]
    [InlineData("\"$(cat source)\"")]
    [InlineData("\"$(mktemp -d)\"")]
    [InlineData("\"$UNKNOWN/s3://a\"")]
    [InlineData("file:///work")]
    public void Source_ThatMayBeOnTheWorker_IsRefused_ForEveryProgram(string source)
    {
        foreach (var form in ListForms(source))
            FindRefusal(form).ShouldNotBeNull(form);
    }

    [Fact]
    public void Source_InTheFolder_CanStart_ForEveryProgram()
    {
        string[] sources = [".", "\"$PWD\"", "dist/", "\"$(pwd)/dist\"", "\"dist/$(date +%F)\""];
        foreach (var form in sources.SelectMany(ListForms))
            FindRefusal(form, Folder).ShouldBeNull(form);
    }

    [Theory]
    [InlineData("aws s3 sync --new-option /work s3://site --delete")]
    [InlineData("aws s3 sync --new-option /work s3://site --delete --grants a=b c=d")]
    [InlineData("aws s3 sync \"$PWD\" s3://site $(cat options)")]
    [InlineData("aws s3 sync $(cat all) --delete")]
    [InlineData("aws s3 \"$(cat verb)\" /work s3://site --delete")]
    [InlineData("s3cmd sync --delete-removed s3://a /work/ s3://site")]
    [InlineData("mc mirror --remove build/site store/site")]
    [InlineData("S=s3://a; if test -e x; then S=$(cat source); fi; aws s3 sync \"$S\" s3://site --delete")]
    [InlineData("for s in s3://a /work; do aws s3 sync $s s3://site --delete; done")]
    [InlineData("push() { aws s3 sync \"$1\" s3://site --delete; }; push \"$PWD\"")]
    [InlineData("timeout 60 env A=b nice aws s3 sync /work s3://site --delete")]
    [InlineData("retry 3 /usr/local/bin/aws s3 sync /work s3://site --delete")]
    [InlineData("bash -ec 'aws s3 sync \"$1\" s3://site --delete' - /work")]
    [InlineData("sh -c 'aws s3 sync \"$1\" s3://site --delete'")]
    [InlineData("sh -c \"aws s3 sync $PWD s3://site --delete\"")]
    [InlineData("eval \"aws s3 sync $PWD s3://site --delete\"")]
    [InlineData("bash <<END\naws s3 sync $PWD s3://site --delete\nEND")]
    [InlineData("aws s3 sync s3://a s3://b --delete; aws s3 sync \"$OLDPWD\" s3://site --delete 2>&1 | tail")]
    [InlineData("cat list | while read -r s; do aws s3 sync \"$s\" s3://site --delete; done")]
    [InlineData("options=(--delete --quiet); aws s3 sync /work s3://site \"${options[@]}\"")]
    [InlineData("mkdir /work/a; cd /work/a; for n in 1; do if [[ $n ]]; then date; fi; done; aws s3 sync . s3://site --delete")]
    [InlineData("if test -e x; then s=s3://a; fi; aws s3 sync \"$s\" s3://site --delete")]
    [InlineData("set -eu\nif test -e x; then s=s3://a; fi; aws s3 sync \"${s:-/work}\" s3://site --delete")]
    [InlineData("set -eu\nif test -e x; then s=s3://a; else read -r s; fi; aws s3 sync \"$s\" s3://site --delete")]
    [InlineData("trap 'aws s3 sync /work s3://site --delete' EXIT")]
    [InlineData("pwd | xargs -I{} aws s3 sync {} s3://site --delete")]
    [InlineData("find /work -maxdepth 0 -exec aws s3 sync {} s3://site --delete ';'")]
    [InlineData("cd /tmp && aws s3 sync . s3://site --delete")]
    [InlineData("mkdir -p /work/out && ls /work/out && aws s3 sync /work/out s3://site --delete")]
    [InlineData("date >/work/stamp; aws s3 sync /work s3://site --delete")]
    [InlineData("aws s3 cp s3://a/config /work; aws s3 sync /work s3://site --delete")]
    [InlineData("mkdir /work/a; cp -r /work/a /work/b; aws s3 sync /work/b s3://site --delete")]
    [InlineData("mkdir /work/a; aws s3 sync /work/a s3://site --delete; date >/work/a/late")]
    [InlineData("mkdir /work/a; date >/work/a/x; rm -rf /work/a/*; aws s3 sync /work/a s3://site --delete")]
    [InlineData("aws s3 mv s3://a/x \"$PWD\"")]
    [InlineData("aws s3 mv s3://a/x \"$(cat destination)\"")]
    [InlineData("rclone move store:a .")]
    public void Script_InDoubt_IsRefused(string script) => FindRefusal(script).ShouldNotBeNull();

    [Theory]
    [InlineData("aws s3 sync s3://a s3://b --delete --new-option value")]
    [InlineData("aws s3 sync --new-option value s3://a s3://b --delete")]
    [InlineData("aws s3 sync --delete --exclude '*.map' --size-only \"s3://$(cat bucket)\" s3://b")]
    [InlineData("aws s3 sync s3://a s3://b \"$(cat first)\" \"$(cat second)\"")]
    [InlineData("aws s3 sync \"$SOURCE\" s3://b --delete")]
    [InlineData("aws s3 sync $(cat source) s3://b")]
    [InlineData("aws s3 sync s3://a /work/a --delete")]
    [InlineData("gcloud storage rsync -r --delete-unmatched-destination-objects -u gs://a gs://b")]
    [InlineData("gsutil -m rsync -dr -x 'tmp$' gs://a gs://b")]
    [InlineData("rclone sync --transfers 8 -P old:a new:b")]
    [InlineData("mc mirror --remove --overwrite store/a store/b")]
    [InlineData("mc alias set old https://old.example \"$A\" \"$B\"; mc mirror --remove old/a new/b")]
    [InlineData("azcopy sync /work https://a.example/b --delete-destination=false")]
    [InlineData("s3cmd --delete-removed sync -P s3://a/ s3://b/")]
    [InlineData("rsync -a --delete /work/a/ /work/b/")]
    [InlineData("echo aws s3 sync . s3://site --delete")]
    [InlineData("for n in a b; do s=s3://$n; aws s3 sync \"$s\" \"s3://copy/$n\" --delete; done")]
    [InlineData("push() { aws s3 sync \"$1\" s3://site --delete; }; push s3://a")]
    [InlineData("mkdir out; date >out/index.html; aws s3 sync out s3://site --delete")]
    [InlineData("d=$(mktemp -d); trap 'rm -rf \"$d\"' EXIT; aws s3 sync s3://a \"$d\"; aws s3 sync \"$d\" s3://b --delete")]
    [InlineData("d=/work/$(date +%F); mkdir \"$d\"; date >\"$d/x\"; aws s3 sync \"$d\" s3://b --delete")]
    [InlineData("cd \"$(mktemp -d)\"; aws s3 cp s3://a/site.tgz - | tar xz; aws s3 sync . s3://site --delete")]
    [InlineData("push() { aws s3 sync /work/out s3://site --delete; }; hugo --destination=/work/out; push")]
    [InlineData("git clone https://git.example/site.git; aws s3 sync site/public s3://site --delete")]
    [InlineData("cd /work/reports && aws s3 cp today.csv s3://reports/")]
    [InlineData("tofu -chdir=/work/infra plan -var-file=prod.tfvars")]
    [InlineData("aws s3 mv s3://a/x /work/x")]
    [InlineData("if test -e x; then s=s3://a; else s=s3://b; fi; aws s3 sync \"$s\" s3://site --delete")]
    [InlineData("set -eu\nif test -e x; then s=s3://a; fi; aws s3 sync \"$s\" s3://site --delete")]
    [InlineData("case $(date +%u) in 1) s=s3://a;; *) s=s3://b;; esac; aws s3 sync \"$s\" s3://site --delete")]
    [InlineData("options=(--delete --exclude '*.map'); aws s3 sync \"${options[@]}\" s3://a s3://site")]
    [InlineData("mkdir /work/a; cat >/work/a/index.html <<END\nhello\nEND\naws s3 sync /work/a/ s3://site --delete")]
    [InlineData("for k in $(cat keys); do aws s3 mv \"s3://a/$k\" \"s3://b/$k\"; done")]
    public void OrdinaryJob_CanStart(string script) => FindRefusal(script).ShouldBeNull();

    [Theory]
    [InlineData("cd dist && aws s3 sync . s3://site --delete", true)]
    [InlineData("(cd /tmp; ls); aws s3 sync . s3://site --delete", true)]
    [InlineData("pushd /tmp; popd; aws s3 sync . s3://site --delete", true)]
    [InlineData("for d in a b; do cd $d; aws s3 sync . s3://$d --delete; cd -; done", true)]
    [InlineData("root=$PWD; cd /tmp; aws s3 sync \"$root/dist\" s3://site --delete", true)]
    [InlineData("cd \"$(git rev-parse --show-toplevel)\"; aws s3 sync dist s3://site --delete", true)]
    [InlineData("rm -rf dist; mkdir dist; npm run build; aws s3 sync dist s3://site --delete", true)]
    [InlineData("mkdir -p dist; aws s3 sync dist s3://site --delete", true)]
    [InlineData("bin/push.sh", true)]
    [InlineData("bash bin/push.sh s3://a", true)]
    [InlineData(". ./bin/settings.sh; aws s3 sync \"$FROM\" s3://site --delete", true)]
    [InlineData("aws s3 cp bin/wipe.sh s3://scripts/", true)]
    [InlineData("cd /tmp; aws s3 sync \"$PWD\" s3://site --delete", false)]
    [InlineData("leave() { cd /work; }; leave; aws s3 sync . s3://site --delete", false)]
    [InlineData("cd \"$(cat place)\"; aws s3 sync . s3://site --delete", false)]
    [InlineData("env -C /tmp aws s3 sync . s3://site --delete", false)]
    [InlineData("aws s3 sync .. s3://site --delete", false)]
    [InlineData("mkdir -p missing; aws s3 sync missing s3://site --delete", false)]
    [InlineData("bin/push.sh ~", false)]
    [InlineData("cd bin; retry 3 ./wipe.sh", false)]
    public void Script_WithAFolder_IsFollowedThroughItsDirectoriesAndScripts(string script, bool canStart) =>
        (FindRefusal(script, Folder) is null).ShouldBe(canStart, FindRefusal(script, Folder));

    [Theory]
    [InlineData("s3://a", true)]
    [InlineData("/work", false)]
    [InlineData("/work/site", false)]
    public void InputAndItem_AreCheckedWithTheirValues(string value, bool canStart)
    {
        var input = $"inputs: [{{name: from, default: '{value}'}}]\nsteps: [{FormatStep("aws s3 sync {{inputs.from}} s3://site --delete")}]";
        var item = $"steps: [{{target: cloud/aws, for_each: ['s3://b', '{value}'], command: [aws, s3, sync, '{{{{item}}}}', 's3://site', --delete]}}]";

        (FindRefusal(CompileBody(input)) is null, FindRefusal(CompileBody(item)) is null).ShouldBe((canStart, canStart));
    }

    [Theory]
    [InlineData("aws s3 sync {{steps.a.one}} s3://site --delete", "", "one", "s3://a", ".")]
    [InlineData("aws s3 sync {{item}} s3://site --delete", "for_each: '{{steps.a.all}}'", "all", "[\"s3://a\"]", "[\"s3://a\",\"/work\"]")]
    public void Output_IsCheckedOnceItIsKnown(string script, string fields, string output, string remote, string local)
    {
        var compiled = CompileBody($"steps: [{Producer}, {FormatStep(script, fields)}]");

        FindRefusal(compiled).ShouldBeNull();
        StepOutputSubstitution.ValidateOutputValues(compiled.Plan!.Steps[1], [new($"steps.a.{output}", remote)], default).ShouldBeNull();
        StepOutputSubstitution.ValidateOutputValues(compiled.Plan.Steps[1], [new($"steps.a.{output}", local)], default).ShouldMention("empty directory");
    }

    [Fact]
    public void Rollback_IsCheckedToo() =>
        FindRefusal("aws s3 rm s3://site/x", "rollback: {command: [aws, s3, sync, /work/saved, 's3://site', --delete]}").ShouldMention("/work/saved");

    private static string[] ListForms(string source) =>
    [
        $"aws s3 sync {source} s3://site --delete",
        $"aws --region eu-west-1 s3 sync --del {source} \"s3://$(cat bucket)\"",
        $"gcloud storage rsync -r --delete-unmatched-destination-objects -u {source} gs://site",
        $"gsutil -m rsync -rd -u {source} gs://site",
        $"rclone --config /work/conf sync -P {source} store:site",
        $"mc mirror --remove {source} store/site",
        $"azcopy sync {source} https://a.example/site --delete-destination true",
        $"az storage blob sync -c site -s {source}",
        $"s3cmd --delete-removed sync {source} s3://site/",
        $"b2 sync --delete {source} b2://site",
    ];

    private static string FormatStep(string script, string fields = "") =>
        FormatScriptStep("#!/bin/bash\n" + script, fields == "" ? "target: cloud/aws" : $"target: cloud/aws, {fields}");

    private static string? FindRefusal(string script, string fields = "") => FindRefusal(CompileBody($"steps: [{FormatStep(script, fields)}]"));

    private static string? FindRefusal(CompiledPlan compiled) =>
        compiled.Problems.Select(problem => problem.ToString()).FirstOrDefault(text => text.Contains("local_path", StringComparison.Ordinal));

    private static CompiledPlan CompileBody(string body)
    {
        var cloud = new InventoryCloud
        {
            Name = "aws",
            Environment = TargetEnvironment.Dev,
            Programs = ["aws", "gcloud", "gsutil", "tofu"],
            Variables = ImmutableSortedDictionary<string, string>.Empty.Add("SOURCE", "s3://a"),
            WriteCredential = "key-write",
        };
        NamedValue[] files =
        [
            new("dist/index.html", "hello"),
            new("bin/push.sh", "#!/bin/bash\nroot=$(cd \"$(dirname \"$0\")/..\" && pwd)\ncd /tmp\naws s3 sync \"${1:-$root/dist}\" s3://site --delete\n"),
            new("bin/settings.sh", "FROM=s3://a\n"),
            new("bin/wipe.sh", "#!/bin/sh\naws s3 sync \"$HOME\" s3://site --delete\n"),
        ];
        var request = KubePlanFixture.CreateRequest(body, EnvironmentProfile.DevFlex);
        return PlanCompiler.Compile(request with
        {
            Policy = Team,
            Inventory = request.Inventory.With(ImmutableDictionary<string, InventoryCloud>.Empty.Add(cloud.Name, cloud)),
            Folders = new Dictionary<string, FolderIndex> { [Digest] = FolderIndex.FromScripts(files) },
        });
    }
}
