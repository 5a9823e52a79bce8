// Layout is described in the terms of the page model.

@_exported import PageModel
