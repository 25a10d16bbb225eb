using Cavra.Actors.Application.Copying;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>Checks a command's standard input if it is short text, and adds that text for planning.</summary>
internal sealed class PipedInputLoader(FileCopyService copies, RedactionRules redaction)
{
    public async ValueTask<EditResult<AdHocCommand>> LoadAsync(Actor actor, AdHocCommand command, CancellationToken cancellationToken)
    {
        if (command.Input is not { Size: <= PipedInput.MaxTextBytes } input)
            return new(command);
        if (await copies.FindUploadAsync(actor.Tenant, actor.Subject, input.Id, input.Sha256, cancellationToken) is not { } content)
            return EditResult<AdHocCommand>.ForInvalidField("stdin", "has not been uploaded, or has another hash");
        if (PipedInput.DecodeText(content) is not { } text)
            return new(command);
        return CommandMaskValidator.CheckInput(command.Text, text, redaction) is { } refusal
            ? new(null, refusal)
            : new(command with { Input = input with { Text = text } });
    }
}
