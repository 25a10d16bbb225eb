namespace Cavra.Actors.Runbooks.Planning;

/// <summary>Optional rules of a kind of target for typed commands, before they become steps. They see the commands of all kinds.</summary>
internal interface ITypedCommandRules
{
    /// <summary>Splits or joins the commands for this kind of target.</summary>
    AdHocCommand Arrange(AdHocCommand request, CommandScope scope);
}
